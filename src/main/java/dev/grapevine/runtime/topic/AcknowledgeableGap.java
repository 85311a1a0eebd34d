package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;

/**
 * A gap, as a subscriber that acknowledges is given it: it needs no answer.
 *
 * @param delivery the gap
 * @param <T> type of the values
 */
record AcknowledgeableGap<T>(Delivery<T> delivery) implements Acknowledgeable<T> {

    @Override
    public int attempt() {
        return 1;
    }

    @Override
    public boolean acknowledge() {
        return false;
    }

    @Override
    public boolean reject() {
        return false;
    }
}
