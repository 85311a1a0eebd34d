/**
 * The transport SPI, which carries frames between members. {@link dev.grapevine.transport.LinkLimits} holds the
 * user-configurable limits.
 */
@NullMarked
package dev.grapevine.transport;

import org.jspecify.annotations.NullMarked;
