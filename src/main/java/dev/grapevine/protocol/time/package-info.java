/** Internal: compares the members' system clocks, and derives the time that a member uses. */
@NullMarked
package dev.grapevine.protocol.time;

import org.jspecify.annotations.NullMarked;
