package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.topic.Topic;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** A chat on one topic. A new page starts with the latest lines, and one that reconnects resumes after its last. */
@Component
class Chat {

    private static final int HISTORY_SIZE = 100;

    /** The message published to the topic. */
    record Line(String author, String text, String instance, long at) {}

    private final Grapevine grapevine;
    private final Topic<Line> topic;
    private final BrowserStream<Line> lines;

    Chat(Grapevine grapevine, GrapevineJson json, BrowserStreams streams) {
        this.grapevine = grapevine;
        this.topic = grapevine.topic("chat", json.codec(Line.class));
        this.lines = streams.of(topic).withRecent(HISTORY_SIZE);
    }

    Mono<Void> send(String author, String text) {
        return Mono.defer(
                () -> topic.publish(new Line(author, text, grapevine.self().name(), System.currentTimeMillis())));
    }

    BrowserStream<Line> lines() {
        return lines;
    }
}
