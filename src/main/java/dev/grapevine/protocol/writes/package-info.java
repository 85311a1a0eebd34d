/**
 * Internal: a pure state machine that gossips writes to stores beyond direct links. It implements push, pull, push-pull
 * and rumor mongering (Demers et al., <em>Epidemic algorithms for replicated database maintenance</em>, 1987), each
 * with an explicit stop rule.
 *
 * <p>Membership updates do not use this package, although they stop by one of its rules (push with a blind counter,
 * section 1.4). An update supersedes the previous one about the same member, so their queue is keyed by member rather
 * than by rumor. They are piggybacked on other frames instead of having contacts of their own, so the queue is ordered
 * by transmission count. And they get no feedback. The two mechanisms share only one comparison.
 */
@NullMarked
package dev.grapevine.protocol.writes;

import org.jspecify.annotations.NullMarked;
