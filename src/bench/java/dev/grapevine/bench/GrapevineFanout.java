package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.tls.Tls;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** Grapevine on default settings, with the README's subscriber on each receiving member. */
class GrapevineFanout implements Fanout {

    private final List<Grapevine> nodes = new ArrayList<>();
    private final Topic<Bytes> topic;

    GrapevineFanout(Placement placement, Board board) {
        this(placement, board, topic -> topic);
    }

    /** As subscribers see the topic. */
    GrapevineFanout(Placement placement, Board board, UnaryOperator<Topic<Bytes>> seen) {
        this(placement, board, seen, null);
    }

    GrapevineFanout(Placement placement, Board board, UnaryOperator<Topic<Bytes>> seen, @Nullable Tls tls) {
        placement.here().forEach(member -> nodes.add(node(placement, board, seen, tls, member)));
        topic = nodes.get(0).topic("load", Codecs.bytes());
        nodes.forEach(node -> node.views()
                .takeUntil(view -> view.size() == placement.members())
                .blockLast(PATIENCE));
    }

    private Grapevine node(
            Placement placement, Board board, UnaryOperator<Topic<Bytes>> seen, @Nullable Tls tls, int member) {
        Grapevine node = Grapevine.builder("bench")
                .bind(placement.address(member))
                .seeds(placement.address(0))
                .tls(tls)
                .build();
        if (member > 0) {
            subscribe(
                    node,
                    seen.apply(node.topic("load", Codecs.bytes())),
                    value -> board.arrived(member - 1, Numbered.number(value)));
        }
        return node.start().block(PATIENCE);
    }

    /** Subscribes on a receiving member. It runs within the constructor, so an override cannot use its own fields. */
    void subscribe(Grapevine node, Topic<Bytes> topic, Consumer<Bytes> receiver) {
        topic.messages().subscribe(message -> receiver.accept(message.value()), Throwable::printStackTrace);
    }

    Grapevine firstNode() {
        return nodes.get(0);
    }

    Topic<Bytes> topic() {
        return topic;
    }

    @Override
    public void burst(byte[] message, int count) {
        Bytes payload = Bytes.wrap(message);
        topic.publishAll(Flux.range(0, count).map(i -> payload)).block(PATIENCE);
    }

    @Override
    public void publish(byte[] message) {
        topic.publish(Bytes.wrap(message)).subscribe();
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.stop().block(PATIENCE));
    }
}
