/** Checks histories of concurrent calls. */
@NullMarked
package dev.grapevine.history;

import org.jspecify.annotations.NullMarked;
