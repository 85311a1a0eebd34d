/**
 * Internal: assembles a node, runs its pipelines on the event loop, and manages its lifecycle.
 *
 * <ul>
 *   <li>{@code NodeLoop} passes inputs to the core. If a step throws, the node logs the bug, closes its links and
 *       completes its streams.
 *   <li>{@code GossipRoundPipeline} plans rounds: every 50 ms while work is pending, and up to a second apart in an
 *       idle full mesh. Waking an idle processor for a round delays the next message by about 300 microseconds.
 *   <li>{@code MembershipPipeline}, {@code AntiEntropyPipeline} and {@code EffectDispatcher} apply each step's effects,
 *       in that order.
 *   <li>{@code NodeShutdown} runs the steps of a shutdown, and {@code ShutdownTimeouts} divides the deadline among
 *       them.
 *   <li>{@code BackupWriter} captures the stores on the event loop, and writes them on a lifecycle thread.
 * </ul>
 */
@NullMarked
package dev.grapevine.runtime.node;

import org.jspecify.annotations.NullMarked;
