package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;

/**
 * A gap as delivered to an acknowledging subscriber. It needs no acknowledgement.
 *
 * @param delivery the gap
 * @param <T> the type of the values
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

    @Override
    public boolean giveUp() {
        return false;
    }
}
