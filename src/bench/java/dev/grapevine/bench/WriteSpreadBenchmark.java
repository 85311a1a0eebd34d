package dev.grapevine.bench;

import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.simulation.WriteSpread;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Compares the strategies that spread writes in partial-view mode, on a simulated cluster. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.WriteSpreadBenchmark}; {@code -Dbench.args="--members 100"} to change.
 */
@NullMarked
public final class WriteSpreadBenchmark {

    private static final int VALUE_BYTES = 100;

    private WriteSpreadBenchmark() {}

    /** Prints the table. */
    public static void main(String[] args) {
        int members = new Arguments(args).numbers("members", "100")[0];
        System.out.println("| Strategy | One writer: time (ms) | bytes | All members in turn: time (ms) | bytes |");
        System.out.println("|---|---|---|---|---|");
        for (Strategy strategy :
                List.of(Strategy.TREES, Strategy.RUMOR_MONGERING, Strategy.PUSH_PULL, Strategy.PUSH, Strategy.PULL)) {
            WriteSpread spread = new WriteSpread(members, 0, strategy, 1);
            WriteSpread.Result busy = spread.write(1_000, Duration.ofMillis(10), VALUE_BYTES, write -> 0);
            WriteSpread.Result rare = spread.write(members, Duration.ofSeconds(1), VALUE_BYTES, write -> write);
            System.out.println("| `" + strategy.name() + "` | " + cells(busy) + " | " + cells(rare) + " |");
        }
    }

    private static String cells(WriteSpread.Result result) {
        return result.median() + " (" + result.millis().get(0) + "–" + result.longest() + ") | " + result.bytes();
    }
}
