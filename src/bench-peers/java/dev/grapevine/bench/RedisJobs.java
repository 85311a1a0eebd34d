package dev.grapevine.bench;

import io.lettuce.core.Consumer;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisBusyException;
import io.lettuce.core.StreamMessage;
import io.lettuce.core.XGroupCreateArgs;
import io.lettuce.core.XReadArgs;
import io.lettuce.core.XReadArgs.StreamOffset;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import reactor.core.publisher.Flux;

/**
 * A Redis stream with a consumer group, without persistence. The sender pipelines {@code XADD}, and a worker takes one
 * {@code XREADGROUP} and one {@code XACK} for up to as many jobs as {@code --batch} says.
 */
final class RedisJobs implements Jobs {

    private static final String STREAM = "load";
    private static final String GROUP = "workers";
    private static final String FIELD = "job";
    private static final int BATCH = Integer.parseInt(Arguments.passed("batch", "256"));

    private final StatefulRedisConnection<String, byte[]> connection;

    RedisJobs(Placement placement, Tally tally) throws IOException, InterruptedException {
        connection = RedisFanout.client(placement).connect(RedisCodec.of(StringCodec.ASCII, ByteArrayCodec.INSTANCE));
        try {
            connection.sync().xgroupCreate(StreamOffset.from(STREAM, "0"), GROUP, XGroupCreateArgs.Builder.mkstream());
        } catch (RedisBusyException e) {
            // Another member created the group first.
        }
        if (placement.publishesHere()) {
            connection.setAutoFlushCommands(false);
        } else {
            new Thread(() -> work(Consumer.from(GROUP, "worker-" + placement.first()), tally)).start();
        }
    }

    @SuppressWarnings("unchecked") // xreadgroup has generic varargs
    private void work(Consumer<String> consumer, Tally tally) {
        RedisCommands<String, byte[]> redis = connection.sync();
        XReadArgs batch = XReadArgs.Builder.count(BATCH).block(Duration.ofSeconds(10));
        while (true) {
            List<StreamMessage<String, byte[]>> jobs =
                    redis.xreadgroup(consumer, batch, StreamOffset.lastConsumed(STREAM));
            String[] ids = jobs.stream().map(StreamMessage::getId).toArray(String[]::new);
            if (ids.length > 0 && redis.xack(STREAM, GROUP, ids) != ids.length) {
                throw new IllegalStateException("XACK did not acknowledge all " + ids.length + " jobs");
            }
            jobs.forEach(job -> tally.add(Numbered.number(job.getBody().get(FIELD), 0)));
        }
    }

    @Override
    public void sendAll(Flux<byte[]> jobs) {
        // A stream keeps acknowledged entries; this drops those of the previous round.
        Future<?>[] previous = {connection.async().xtrim(STREAM, 0)};
        for (List<byte[]> batch : jobs.buffer(BATCH).toIterable(1)) {
            Future<?>[] replies = batch.stream()
                    .map(job -> connection.async().xadd(STREAM, Map.of(FIELD, job)))
                    .toArray(Future<?>[]::new);
            connection.flushCommands();
            await(previous); // one batch behind, so that the server never waits for the sender
            previous = replies;
        }
        await(previous);
    }

    private static void await(Future<?>[] replies) {
        if (!LettuceFutures.awaitAll(Fanout.PATIENCE, replies)) {
            throw new IllegalStateException("Redis did not reply within " + Fanout.PATIENCE);
        }
    }
}
