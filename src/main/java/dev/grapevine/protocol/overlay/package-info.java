/**
 * Internal except for {@link dev.grapevine.protocol.overlay.OverlaySettings} and
 * {@link dev.grapevine.protocol.overlay.ViewSettings}: the overlay network, as a pure state machine.
 * {@code OverlayCore} decides which peers to dial and keep links to, in a full mesh or with HyParView in partial-view
 * mode.
 */
@NullMarked
package dev.grapevine.protocol.overlay;

import org.jspecify.annotations.NullMarked;
