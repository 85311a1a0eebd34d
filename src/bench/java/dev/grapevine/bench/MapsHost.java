package dev.grapevine.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/** The process of all members of a cluster with one map. */
public final class MapsHost {

    private static final int VALUE_BYTES = 100;
    private static final int KEY_BYTES = 11;
    private static final int CHUNK = 10_000;
    private static final int READS = 200_000;
    private static final int READ_ROUNDS = 15;
    private static final int SLOW_READ_NANOS = 10_000;
    private static final long POLL_NANOS = 50_000;
    private static final long FILLING_NANOS = 60_000_000_000L;

    private final Maps maps;
    private final int members;
    private final ExecutorService writers = Executors.newCachedThreadPool();
    private int written;

    private MapsHost(Maps maps, int members) {
        this.maps = maps;
        this.members = members;
    }

    /**
     * Hosts the members.
     *
     * @param args the kind's class and the ports
     * @throws Exception if they cannot be started
     */
    public static void main(String[] args) throws Exception {
        int members = args[1].split(",").length;
        Maps maps = (Maps) Class.forName(args[0])
                .getDeclaredConstructor(Placement.class)
                .newInstance(Placement.of(args[1], 0, members - 1));
        Host.serve(new MapsHost(maps, members)::run);
    }

    private String run(String[] command) throws Exception {
        int count = Integer.parseInt(command[1]);
        return switch (command[0]) {
            case "puts" -> {
                written += count;
                yield "" + write(List.of(entries(written - count, count)));
            }
            case "updates" -> "" + updates(count);
            case "footprint" -> "" + footprint(count);
            case "heap" -> heap(count);
            case "hot" -> "" + reads(1);
            case "any" -> "" + reads(count);
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** Each member overwrites its part of what was put last. */
    private long updates(int count) throws Exception {
        int each = count / members;
        List<List<Map.Entry<String, String>>> parts = new ArrayList<>();
        for (int member = 0; member < members; member++) {
            parts.add(entries(written - count + member * each, each));
        }
        return write(parts);
    }

    /** Nanoseconds until all members hold what each of the first ones writes. */
    private long write(List<List<Map.Entry<String, String>>> parts) throws Exception {
        long start = System.nanoTime();
        List<Future<?>> calls = new ArrayList<>();
        for (int member = 0; member < parts.size(); member++) {
            int writer = member;
            calls.add(writers.submit(() -> {
                maps.put(writer, parts.get(writer));
                return writer;
            }));
        }
        // Most come in order, so the last ones are waited for first: looking at each would take longer than what is
        // measured.
        parts.forEach(part -> awaitEverywhere(part.get(part.size() - 1)));
        long done = System.nanoTime();
        for (List<Map.Entry<String, String>> part : parts) {
            for (Map.Entry<String, String> entry : part) {
                done = awaitEverywhere(entry) ? System.nanoTime() : done;
            }
        }
        for (Future<?> call : calls) {
            call.get();
        }
        return done - start;
    }

    /** Whether some member did not hold the entry yet. */
    private boolean awaitEverywhere(Map.Entry<String, String> entry) {
        boolean waited = false;
        for (int member = 0; member < members; member++) {
            while (!entry.getValue().equals(maps.get(member, entry.getKey()))) {
                waited = true;
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        return waited;
    }

    /** Returns the bytes of heap per new key and member, with key and value, after each key has been updated seven times. */
    private long footprint(int count) throws Exception {
        long before = usedBytes();
        written += count;
        write(List.of(entries(written - count, count)));
        for (int i = 0; i < 7; i++) {
            updates(count);
        }
        return (usedBytes() - before) / members / count;
    }

    /**
     * Fills the map for a minute at the most.
     *
     * @return how many entries it has, and the bytes of heap that each takes at each member beyond its key and value
     */
    private String heap(int count) throws Exception {
        long end = System.nanoTime() + FILLING_NANOS;
        write(List.of(entries(0, CHUNK))); // what every map needs once is there
        long before = usedBytes();
        int filled = CHUNK;
        while (filled < count && (filled == CHUNK || System.nanoTime() < end)) {
            write(List.of(entries(filled, CHUNK)));
            filled += CHUNK;
        }
        long beyond = (usedBytes() - before) / members / (filled - CHUNK) - KEY_BYTES - VALUE_BYTES;
        return filled + " "
                + (beyond < 0 ? "-" : beyond); // less than key and value is there if they are held elsewhere
    }

    /** What is under way, or kept for who lacks it, may take some seconds to go. */
    private static long usedBytes() throws InterruptedException {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
            Thread.sleep(1_000);
            System.gc();
            least = Math.min(
                    least,
                    Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
        }
        return least;
    }

    /**
     * Nanoseconds of a read at one member, of any of so many keys: the median of rounds after some to warm up. Where a round takes
     * seconds, it warms up by itself, and one is enough.
     */
    private long reads(int keys) {
        SplittableRandom random = new SplittableRandom(1);
        String[] wanted = new String[READS];
        Arrays.setAll(wanted, i -> key(random.nextInt(keys)));
        long[] nanos = new long[READ_ROUNDS];
        for (int round = -READ_ROUNDS; round < READ_ROUNDS; round++) {
            long start = System.nanoTime();
            for (String key : wanted) {
                if (maps.get(0, key).length() != VALUE_BYTES) {
                    throw new IllegalStateException(key);
                }
            }
            nanos[Math.max(0, round)] = (System.nanoTime() - start) / READS;
            if (nanos[0] > SLOW_READ_NANOS) {
                return nanos[0];
            }
        }
        Arrays.sort(nanos);
        return nanos[READ_ROUNDS / 2];
    }

    private static List<Map.Entry<String, String>> entries(int from, int count) {
        List<Map.Entry<String, String>> entries = new ArrayList<>(count);
        for (int i = from; i < from + count; i++) {
            String text = Long.toString(System.nanoTime());
            entries.add(Map.entry(key(i), text + "v".repeat(VALUE_BYTES - text.length())));
        }
        return entries;
    }

    private static String key(int number) {
        return "key-" + Integer.toString(10_000_000 + number).substring(1);
    }
}
