package dev.grapevine.bench;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import dev.grapevine.Grapevine;
import dev.grapevine.vertx.GrapevineClusterManager;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** A Vert.x node of {@link VertxBenchmark}. Times are those of {@link System#nanoTime}, which Linux shares among processes. */
@NullMarked
final class VertxHost {

    static final String GRAPEVINE = "Grapevine";
    static final String HAZELCAST = "Hazelcast";
    static final String UNCLUSTERED = "unclustered";

    private static final String ADDRESS = "work";
    private static final long INTERVAL_MILLIS = 5;

    /** A request without a reply after this time has failed, even if Vert.x has not said so yet. */
    private static final long REPLY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Sends have recovered when none has failed for this long. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Vertx vertx;
    private final int index;
    private final long startNanos;
    private final NavigableSet<Long> unanswered = new ConcurrentSkipListSet<>();
    private final Set<Integer> repliers = ConcurrentHashMap.newKeySet();

    private VertxHost(String kind, Placement placement) {
        index = placement.first();
        long start = System.nanoTime();
        vertx = kind.equals(UNCLUSTERED) ? Vertx.vertx() : clustered(kind, placement);
        startNanos = System.nanoTime() - start;
    }

    public static void main(String[] args) throws Exception {
        int index = Integer.parseInt(args[2]);
        Host.serve(new VertxHost(args[0], Placement.of(args[1], index, index))::answer);
    }

    private static Vertx clustered(String kind, Placement placement) {
        ClusterManager manager = kind.equals(GRAPEVINE) ? grapevine(placement) : hazelcast(placement);
        VertxOptions options = new VertxOptions();
        options.getEventBusOptions().setHost(Placement.HOST);
        Vertx vertx = Vertx.builder()
                .with(options)
                .withClusterManager(manager)
                .buildClustered()
                .await();
        if (manager.getNodes().size() != placement.first() + 1) {
            throw new IllegalStateException("Node " + placement.first() + " started with " + manager.getNodes());
        }
        return vertx;
    }

    private static ClusterManager grapevine(Placement placement) {
        return new GrapevineClusterManager(Grapevine.builder("bench")
                .bind(placement.address(placement.first()))
                .seeds(placement.all("%s:%d").split(",")));
    }

    /** The defaults of vertx-hazelcast, confined to loopback. */
    private static ClusterManager hazelcast(Placement placement) {
        Config config = ConfigUtil.loadConfig()
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.socket.bind.any", "false");
        config.getNetworkConfig()
                .setPort(placement.port(placement.first()))
                .setPortAutoIncrement(false)
                .getInterfaces()
                .setEnabled(true)
                .setInterfaces(List.of(Placement.HOST));
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(List.of(placement.all("%s:%d")));
        return new HazelcastClusterManager(config);
    }

    private String answer(String[] command) throws InterruptedException {
        return switch (command[0]) {
            case "start-up" -> Long.toString(startNanos);
            case "consume" -> consume();
            case "send" -> send();
            case "last-failure" -> Long.toString(lastFailure(Long.parseLong(command[1])));
            default -> throw new IllegalArgumentException("Unknown command " + command[0]);
        };
    }

    private String consume() {
        vertx.eventBus()
                .consumer(ADDRESS, message -> message.reply(index))
                .completion()
                .await();
        return "registered";
    }

    /** Starts to send, and returns when both consumers reply and nothing fails. */
    private String send() throws InterruptedException {
        long start = System.nanoTime();
        vertx.setPeriodic(INTERVAL_MILLIS, timer -> {
            long sent = System.nanoTime();
            unanswered.add(sent);
            vertx.eventBus().<Integer>request(ADDRESS, "job").onSuccess(reply -> {
                repliers.add(reply.body());
                unanswered.remove(sent);
            });
        });
        lastFailure(start);
        if (repliers.size() != 2) {
            throw new IllegalStateException("Expected replies from two consumers, but got them from " + repliers);
        }
        return "sending";
    }

    /** Waits until sends have recovered, and returns when the last one that failed was sent, but at least {@code since}. */
    private long lastFailure(long since) throws InterruptedException {
        while (System.nanoTime() - since < TimeUnit.MINUTES.toNanos(5)) {
            long judged = System.nanoTime() - REPLY_NANOS;
            Long failed = unanswered.floor(judged);
            long last = failed == null ? since : Math.max(since, failed);
            if (judged - last > QUIET_NANOS) {
                return last;
            }
            Thread.sleep(100);
        }
        throw new IllegalStateException("Sends still fail after five minutes");
    }
}
