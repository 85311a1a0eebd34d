package dev.grapevine.bench;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** {@link SingleMessageBenchmark} with the systems of {@link PeersBenchmark}. */
@NullMarked
public final class SingleMessagePeersBenchmark {

    private SingleMessagePeersBenchmark() {}

    /** Measures the systems that {@code --kinds} names. */
    public static void main(String[] args) throws IOException {
        Arguments arguments = new Arguments(args);
        new SingleMessageBenchmark(arguments).run(PeersBenchmark.kinds(arguments));
    }
}
