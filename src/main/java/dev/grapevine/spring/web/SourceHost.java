package dev.grapevine.spring.web;

import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** What the sources of all topics and maps of an instance have in common. */
record SourceHost(Admission admission, Duration heartbeat, Scheduler scheduler, StreamCounts counts) {

    /** Opens a client's stream, or refuses it. */
    interface Admission {
        <R> Flux<R> admit(Function<FeedRegistry, Flux<R>> open);
    }
}
