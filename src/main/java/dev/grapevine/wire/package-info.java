/**
 * Internal except for {@link dev.grapevine.wire.Hello}: the versioned binary format of frames. All lengths are
 * validated before memory is allocated.
 */
@NullMarked
package dev.grapevine.wire;

import org.jspecify.annotations.NullMarked;
