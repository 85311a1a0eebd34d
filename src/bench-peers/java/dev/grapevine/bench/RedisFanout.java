package dev.grapevine.bench;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.pubsub.api.reactive.RedisPubSubReactiveCommands;
import java.io.IOException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Redis' publish-subscribe by the reactive commands of Lettuce, the client of Spring Data Redis. Bursts go out in batches, which
 * are flushed as Lettuce's documentation advises; the answers hold back the publisher. The server stores nothing, and may keep
 * any amount for a slow subscriber, whom it would otherwise cut off at 32 MB.
 */
final class RedisFanout implements Fanout {

    private static final byte[] CHANNEL = {'l', 'o', 'a', 'd'};
    private static final int BATCH = 256;
    private static final int BATCHES_UNDER_WAY = 16;

    private final RedisClient client;
    private final StatefulRedisConnection<byte[], byte[]> publisher;

    RedisFanout(Placement placement, Board board) throws IOException, InterruptedException {
        client = client(placement);
        publisher = client.connect(ByteArrayCodec.INSTANCE);
        placement.here().filter(member -> member > 0).forEach(member -> {
            RedisPubSubReactiveCommands<byte[], byte[]> subscriber =
                    client.connectPubSub(ByteArrayCodec.INSTANCE).reactive();
            subscriber
                    .observeChannels()
                    .subscribe(message -> board.arrived(member - 1, Numbered.number(message.getMessage(), 0)));
            subscriber.subscribe(CHANNEL).block(PATIENCE);
        });
    }

    /** A client of the server, which the publisher's process starts. */
    static RedisClient client(Placement placement) throws IOException, InterruptedException {
        startServer(placement);
        return RedisClient.create(RedisURI.create(Placement.HOST, placement.port(0)));
    }

    static void startServer(Placement placement) throws IOException, InterruptedException {
        Broker.REDIS.start(placement, """
                "$0" --bind %s --port %d --save '' --appendonly no --client-output-buffer-limit pubsub 0 0 0 &
                cat
                kill -9 $!
                """.formatted(Placement.HOST, placement.port(0)));
    }

    @Override
    public void burst(byte[] message, int count) {
        publisher.setAutoFlushCommands(false);
        Flux.range(0, (count + BATCH - 1) / BATCH)
                .flatMap(i -> batch(message, Math.min(BATCH, count - i * BATCH)), BATCHES_UNDER_WAY)
                .blockLast(PATIENCE);
        publisher.setAutoFlushCommands(true);
    }

    private Flux<Long> batch(byte[] message, int count) {
        return Flux.merge(
                Flux.range(0, count).flatMap(i -> publisher.reactive().publish(CHANNEL, message), count),
                Mono.fromRunnable(publisher::flushCommands));
    }

    @Override
    public void publish(byte[] message) {
        publisher.reactive().publish(CHANNEL, message).subscribe();
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
