/**
 * Internal except for {@link dev.grapevine.protocol.step.DialFailure},
 * {@link dev.grapevine.protocol.step.JoinState}, {@link dev.grapevine.protocol.step.LinkLoss},
 * {@link dev.grapevine.protocol.step.Pace}, {@link dev.grapevine.protocol.step.ProtocolEvent},
 * {@link dev.grapevine.protocol.step.RejectReason},
 * {@link dev.grapevine.protocol.step.TopicPace} and {@link dev.grapevine.protocol.step.Tuning}: the timestamped inputs
 * and the effects that a pure protocol core exchanges with its driver.
 */
@NullMarked
package dev.grapevine.protocol.step;

import org.jspecify.annotations.NullMarked;
