package dev.grapevine.spring.event;

import java.time.Duration;
import reactor.core.publisher.Sinks;

/** What listeners have been called with, from the first on. */
class Seen {

    private final Sinks.Many<Object> all = Sinks.many().replay().all();
    private int count;

    synchronized int count() {
        return count;
    }

    synchronized void add(Object event) {
        count++;
        all.emitNext(event, Sinks.EmitFailureHandler.FAIL_FAST);
    }

    /** The first of them, as soon as there are so many. */
    Object[] first(int count) {
        return first(count, Applications.SOON);
    }

    Object[] first(int count, Duration timeout) {
        return all.asFlux().take(count).collectList().block(timeout).toArray();
    }

    /** Returns when listeners have been called with this one. */
    void await(Object event) {
        all.asFlux().filter(event::equals).blockFirst(Applications.SOON);
    }
}
