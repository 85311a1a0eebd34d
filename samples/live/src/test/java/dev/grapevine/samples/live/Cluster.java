package dev.grapevine.samples.live;

import dev.grapevine.samples.live.LiveInstance.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Three instances as processes, on ports that were free a moment ago. */
final class Cluster implements AutoCloseable {

    static final int SIZE = 3;

    private final List<Ports> ports = new ArrayList<>();
    private final LiveInstance[] instances = new LiveInstance[SIZE];
    private final HttpClient http = HttpClient.newHttpClient();
    private final Path data;
    private final String[] arguments;

    Cluster(Path data, String... arguments) throws IOException, InterruptedException {
        this.arguments = arguments;
        this.data = data;
        // Below the ephemeral range, from which the browser takes ports while an instance starts or is down.
        for (int port = 20_000; ports.size() < SIZE; port += 2) {
            if (isFree(port) && isFree(port + 1)) {
                ports.add(new Ports(port, port + 1));
            }
        }
        for (int i = 0; i < SIZE; i++) {
            start(i);
        }
    }

    private static boolean isFree(int port) {
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    void start(int index) {
        String name = "live-" + (index + 1);
        instances[index] = LiveInstance.start(
                name,
                ports.get(index),
                ports.stream().map(Ports::gossip).toList(),
                data,
                line -> System.out.println(name + " | " + line),
                arguments);
    }

    /** Gives the instance another Grapevine address from its next start on. */
    void move(int index) {
        int port = ports.stream().mapToInt(Ports::gossip).max().orElseThrow() + 1;
        while (!isFree(port)) {
            port++;
        }
        ports.set(index, new Ports(ports.get(index).http(), port));
    }

    LiveInstance instance(int index) {
        return instances[index];
    }

    /** Kills it as {@code kill -9} does, and waits until the process is gone. */
    void kill(int index) throws Exception {
        instances[index].kill();
        instances[index].ended().get(10, TimeUnit.SECONDS);
    }

    boolean answers(int index) {
        try {
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create(instances[index].url() + "actuator/health/readiness"))
                    .build();
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void close() throws Exception {
        for (LiveInstance instance : instances) {
            if (instance != null) {
                instance.stop();
            }
        }
        for (LiveInstance instance : instances) {
            if (instance != null) {
                instance.awaitEnd(15);
            }
        }
    }
}
