/**
 * Internal except for {@link RumorSettings}, {@link Strategy}, {@link StopRule} and {@link Direction}: the settings of
 * the gossip that spreads writes beyond direct links, whose protocol core is {@code dev.grapevine.protocol.writes}.
 */
@NullMarked
package dev.grapevine.protocol.rumor;

import org.jspecify.annotations.NullMarked;
