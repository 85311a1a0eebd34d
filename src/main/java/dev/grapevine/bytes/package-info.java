/** The immutable byte sequence used for payloads, keys and values. */
@NullMarked
package dev.grapevine.bytes;

import org.jspecify.annotations.NullMarked;
