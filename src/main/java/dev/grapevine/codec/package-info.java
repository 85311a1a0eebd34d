/** Codecs that convert the values of topics and maps to and from bytes. */
@NullMarked
package dev.grapevine.codec;

import org.jspecify.annotations.NullMarked;
