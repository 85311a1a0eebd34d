/** Small programs that each show one feature of Grapevine. Every example is complete in its own file. */
@NullMarked
package dev.grapevine.samples.basics;

import org.jspecify.annotations.NullMarked;
