package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.topic.Topic;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Sinks;

/** The queue in front of a node that accepts messages only when the test says so. */
@NullMarked
class StompSenderTest {

    private final StompCounts counts = new StompCounts();
    private final StompSender sender = new StompSender(counts);
    private final Sinks.Empty<Void> accepted = Sinks.empty();

    @SuppressWarnings("unchecked")
    private final Topic<Bytes> topic = (Topic<Bytes>) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Topic.class}, (proxy, method, arguments) -> accepted.asMono());

    @Test
    void messagesBeyond64MiBAreRefusedUntilTheQueueHasDrained() {
        Bytes mebibyte = Bytes.wrap(new byte[1 << 20]);
        sender.release();
        for (int i = 0; i < 70; i++) {
            sender.send(topic, mebibyte);
        }

        accepted.tryEmitEmpty();
        sender.send(topic, mebibyte);

        assertThat(counts.get(Outcome.NOT_SENT)).isEqualTo(7);
        assertThat(counts.get(Outcome.SENT)).isEqualTo(64);
    }

    @Test
    void aFlushAwaitsTheMessagesOfANodeThatNeverBecameReady() {
        sender.send(topic, Bytes.EMPTY);

        CompletableFuture<Void> flushed = sender.flush().toFuture();
        assertThat(flushed).isNotDone();
        accepted.tryEmitEmpty();

        assertThat(flushed).isCompleted();
        assertThat(counts.get(Outcome.SENT)).isEqualTo(1);
    }
}
