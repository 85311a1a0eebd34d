/**
 * Internal except for {@link dev.grapevine.protocol.tuning.TuningSettings}: adapts the rates of gossip and topic repair
 * to the measured loss and round-trip time, within bandwidth budgets.
 */
@NullMarked
package dev.grapevine.protocol.tuning;

import org.jspecify.annotations.NullMarked;
