package dev.grapevine.topic;

/**
 * A delivery that the subscriber must settle: {@link #acknowledge()} it after processing, or {@link #reject()} it to
 * have it redelivered.
 *
 * <p>A {@link Gap} needs no acknowledgement. These methods can be called from any thread, and only the first call takes
 * effect.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the value type
 */
public interface Acknowledgeable<T> {

    /**
     * Returns the delivery.
     *
     * @return a {@link Message} or a {@link Gap}
     */
    Delivery<T> delivery();

    /**
     * Returns how many times the message has been delivered to this subscriber, including this delivery.
     *
     * @return the attempt number, starting at 1; always 1 for a gap
     */
    int attempt();

    /**
     * Acknowledges the message, so that it is not redelivered.
     *
     * @return {@code true} if the call took effect; {@code false} for a gap, or if the delivery is already settled, has
     *     timed out, or its subscription has ended
     */
    boolean acknowledge();

    /**
     * Rejects the message, so that it is redelivered after a delay, or given up if this was the last attempt.
     *
     * @return whether the call took effect, as for {@link #acknowledge()}
     */
    boolean reject();

    /**
     * Gives the message up without a further attempt. The subscriber receives a gap for it.
     *
     * @return whether the call took effect, as for {@link #acknowledge()}
     */
    boolean giveUp();
}
