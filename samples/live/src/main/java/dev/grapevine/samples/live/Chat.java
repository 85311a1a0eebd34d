package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.stereotype.Component;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.BufferOverflowStrategy;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A chat on one topic. Each instance keeps the latest lines it received, for pages that are opened later. */
@Component
class Chat implements DisposableBean {

    private static final int HISTORY_SIZE = 100;

    /** The message published to the topic. */
    record Line(String author, String text, String instance, long at) {}

    /** A line as sent to the page, which uses the id to skip duplicates. */
    record View(String id, String author, String text, String instance, long at) {}

    private final Grapevine grapevine;
    private final Topic<Line> topic;
    private final Flux<View> lines;
    private final Disposable.Swap listening = Disposables.swap();

    Chat(Grapevine grapevine, GrapevineJson json) {
        this.grapevine = grapevine;
        this.topic = grapevine.topic("chat", json.codec(Line.class));
        this.lines = topic.messages().map(Chat::view).replay(HISTORY_SIZE).autoConnect(0, listening::update);
    }

    Mono<Void> send(String author, String text) {
        return Mono.defer(
                () -> topic.publish(new Line(author, text, grapevine.self().name(), System.currentTimeMillis())));
    }

    Flux<View> lines() {
        return lines.onBackpressureBuffer(HISTORY_SIZE, BufferOverflowStrategy.DROP_OLDEST);
    }

    private static View view(Message<Line> message) {
        Line line = message.value();
        String id = message.publisher() + "/" + message.sequence();
        return new View(id, line.author(), line.text(), line.instance(), line.at());
    }

    @Override
    public void destroy() {
        listening.dispose();
    }
}
