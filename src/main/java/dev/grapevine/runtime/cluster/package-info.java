/** Internal: the membership and quorum views that users read and subscribe to. */
@NullMarked
package dev.grapevine.runtime.cluster;

import org.jspecify.annotations.NullMarked;
