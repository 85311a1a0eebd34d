package dev.grapevine.bench;

import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The best case for Redis, like {@code redis-benchmark -P}: the writers' commands go out together on a plain socket. On
 * few cores, Lettuce saturates long before the server does.
 */
final class PipelinedRedisStoredMap extends RedisStoredMap {

    private static final String OK = "+OK\r\n";

    PipelinedRedisStoredMap(Path directory, @Nullable SyncPolicy sync) throws IOException {
        super(directory, sync);
    }

    @Override
    public Mono<Void> putEach(Flux<Map.Entry<String, String>> entries, int writers) {
        return Mono.using(() -> new Socket(Placement.HOST, port()), socket -> entries.buffer(writers)
                .concatMap(batch -> Mono.fromCallable(() -> set(socket, batch)))
                .then());
    }

    private static int set(Socket socket, List<Map.Entry<String, String>> batch) throws IOException {
        StringBuilder commands = new StringBuilder();
        for (Map.Entry<String, String> entry : batch) {
            commands.append("*3\r\n$3\r\nSET\r\n");
            for (String argument : List.of(entry.getKey(), entry.getValue())) {
                commands.append("$" + argument.length() + "\r\n" + argument + "\r\n");
            }
        }
        socket.setTcpNoDelay(true);
        socket.getOutputStream().write(commands.toString().getBytes(StandardCharsets.US_ASCII));
        String expected = OK.repeat(batch.size());
        String replies = new String(socket.getInputStream().readNBytes(expected.length()), StandardCharsets.US_ASCII);
        if (!replies.equals(expected)) {
            throw new IOException("Redis rejected a write: " + replies);
        }
        return batch.size();
    }
}
