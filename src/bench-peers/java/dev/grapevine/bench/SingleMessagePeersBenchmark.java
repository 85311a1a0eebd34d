package dev.grapevine.bench;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * {@link SingleMessageBenchmark} with the systems of {@link PeersBenchmark}.
 *
 * <p>The manual's table uses {@code --kinds Grapevine,NATS --arrangement 3p --starts 3 --warmups 0 --rounds 0}.
 * Latency runs to the last subscriber. A shared machine dominates the
 * p99, which therefore does not rank the systems.
 *
 * <p>In Grapevine, a message wakes the publisher's event loop, and on each receiver the event loop and a delivery
 * thread. Netty's native epoll transport is not faster.
 */
@NullMarked
public final class SingleMessagePeersBenchmark {

    private SingleMessagePeersBenchmark() {}

    /** Measures the systems that {@code --kinds} names. */
    public static void main(String[] args) throws IOException {
        Arguments arguments = new Arguments(args);
        new SingleMessageBenchmark(arguments).run(PeersBenchmark.kinds(arguments));
    }
}
