package dev.grapevine.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** A Serf agent on default settings beside each member of a {@link BadLinkCluster}. The first sends user events. */
@NullMarked
final class SerfCluster implements AutoCloseable {

    private static final String EVENT = "user-event: sent-";

    /** The times at which an agent declared another failed. */
    final List<Long> removals = new CopyOnWriteArrayList<>();

    final List<BadLinkBenchmark.Arrival> arrivals = new CopyOnWriteArrayList<>();

    private final NamespaceNetwork network;
    private final List<Process> agents = new ArrayList<>();
    private final CountDownLatch joins = new CountDownLatch(BadLinkCluster.MEMBERS * BadLinkCluster.MEMBERS);
    private final Disposable.Swap sender = Disposables.swap();

    SerfCluster(NamespaceNetwork network) {
        this.network = network;
    }

    void start() throws IOException, InterruptedException {
        for (int i = 0; i < BadLinkCluster.MEMBERS; i++) {
            int member = i;
            Process agent = serf(
                            i,
                            "agent",
                            "-node=m" + i,
                            "-bind=" + address(i),
                            "-retry-join=" + address(0),
                            "-retry-interval=1s")
                    .start();
            agents.add(agent);
            Flux.fromStream(agent.inputReader().lines())
                    .subscribeOn(Schedulers.boundedElastic())
                    .onErrorComplete(UncheckedIOException.class) // close() closes the stream
                    .subscribe(line -> parse(member, line));
        }
        if (!joins.await(40, TimeUnit.SECONDS)) {
            throw new IllegalStateException("The Serf agents formed no cluster. Check that serf is on the PATH");
        }
        sender.update(Flux.interval(Duration.ofMillis(500)).subscribe(tick -> sendEvent()));
    }

    private void sendEvent() {
        try {
            serf(0, "event", "-coalesce=false", "sent-" + System.currentTimeMillis())
                    .redirectOutput(Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void parse(int member, String line) {
        long now = System.currentTimeMillis();
        if (line.contains("EventMemberJoin")) {
            joins.countDown();
        } else if (line.contains("EventMemberFailed")) {
            removals.add(now);
        } else if (line.contains(EVENT)) {
            long sent = Long.parseLong(line.substring(line.indexOf(EVENT) + EVENT.length()));
            arrivals.add(new BadLinkBenchmark.Arrival(member, sent, now));
        }
    }

    private String address(int member) {
        return network.addresses().get(member).replaceFirst(":.*", ":7947");
    }

    /** The timeout ends the agents of a benchmark that was killed. */
    private ProcessBuilder serf(int member, String... arguments) {
        List<String> command = new ArrayList<>(network.prefix(member));
        command.addAll(List.of("timeout", "1h", "serf"));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectErrorStream(true);
    }

    @Override
    public void close() throws InterruptedException {
        sender.dispose();
        agents.forEach(Process::destroy);
        for (Process agent : agents) {
            agent.waitFor(10, TimeUnit.SECONDS);
        }
    }
}
