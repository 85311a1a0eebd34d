package dev.grapevine.bench;

import dev.grapevine.storage.SyncPolicy;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A Redis server with an append-only file and its default rewrites, written to with Lettuce. */
class RedisStoredMap implements StoredMap {

    private static final int BATCH = 256;
    private static final int BATCHES_IN_FLIGHT = 16;

    private final Placement placement = Placement.of(FanoutCluster.freePorts(1), 0, 0);
    private final String script;
    private StatefulRedisConnection<String, String> connection;

    RedisStoredMap(Path directory, @Nullable SyncPolicy sync) throws IOException {
        String quoted = "'" + directory.toString().replace("'", "'\\''") + "'";
        String append = sync == null ? "no" : "yes --appendfsync " + appendfsync(sync);
        script = """
                "$0" --bind %s --port %d --dir %s --save '' --appendonly %s &
                cat
                kill -9 $!
                """.formatted(Placement.HOST, port(), quoted, append);
    }

    final int port() {
        return placement.port(0);
    }

    static String appendfsync(SyncPolicy sync) {
        return switch (sync) {
            case NEVER -> "no";
            case CONFIRMED, EVERY_SECOND -> "everysec";
            case ALWAYS -> "always";
        };
    }

    /** Polls with a plain socket, so that the time includes neither Lettuce's start nor the broker's slow polling. */
    @Override
    public long start() throws Exception {
        FutureTask<Void> launch = new FutureTask<>(() -> {
            Broker.REDIS.start(placement, script);
            return null;
        });
        long start = System.nanoTime();
        new Thread(launch).start();
        while (!answers(launch.isDone())) {
            if (launch.isDone()) {
                launch.get();
            }
            Thread.sleep(2);
        }
        long nanos = System.nanoTime() - start;
        connection = RedisClient.create(RedisURI.create(Placement.HOST, port())).connect();
        return nanos;
    }

    /** While Redis loads, it replies with an error. */
    private boolean answers(boolean launched) throws IOException {
        try (Socket socket = new Socket(Placement.HOST, port())) {
            socket.getOutputStream().write("DBSIZE\r\n".getBytes(StandardCharsets.US_ASCII));
            return socket.getInputStream().read() == ':';
        } catch (ConnectException e) {
            if (launched) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public Mono<Void> putEach(Flux<Map.Entry<String, String>> entries, int writers) {
        return entries.flatMap(entry -> connection.reactive().set(entry.getKey(), entry.getValue()), writers)
                .then();
    }

    @Override
    public Mono<Void> putAll(Flux<Map.Entry<String, String>> entries) {
        return entries.buffer(BATCH)
                .flatMap(batch -> connection.reactive().mset(toMap(batch)), BATCHES_IN_FLIGHT)
                .then();
    }

    private static Map<String, String> toMap(List<Map.Entry<String, String>> batch) {
        return batch.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    @Override
    public List<String> getAll(List<String> keys) {
        return connection.sync().mget(keys.toArray(String[]::new)).stream()
                .map(entry -> entry.getValueOrElse(null))
                .toList();
    }

    @Override
    public long size() {
        return connection.sync().dbsize();
    }

    @Override
    public long snapshots() {
        return Long.parseLong(persistence().getProperty("aof_rewrites"));
    }

    @Override
    public boolean isBusy() {
        Properties status = persistence();
        if (status.containsValue("err")) {
            throw new IllegalStateException("The append-only file failed: " + status);
        }
        return Stream.of("aof_rewrite_in_progress", "aof_rewrite_scheduled", "aof_buffer_length")
                .anyMatch(field -> !status.getProperty(field, "0").equals("0"));
    }

    private Properties persistence() {
        try {
            Properties fields = new Properties();
            fields.load(new StringReader(connection.sync().info("persistence")));
            return fields;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Once it is idle, the file has all writes. The server ends with this process. */
    @Override
    public void stop() throws InterruptedException {
        awaitIdle();
    }
}
