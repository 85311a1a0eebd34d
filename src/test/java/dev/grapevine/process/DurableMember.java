package dev.grapevine.process;

import static dev.grapevine.Await.PATIENCE;

import dev.grapevine.Grapevine;
import dev.grapevine.storage.InterceptedDisk;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Flux;

/**
 * A member with {@link SyncPolicy#ALWAYS} as a process of its own. It loads its directory, and joins only when it is
 * told to write, so that peers cannot hide what the directory lacks. It ends with its standard input.
 */
final class DurableMember {

    /** The property of the storage directory. */
    static final String DIRECTORY = "process.directory";

    /** The property of a {@link #TRAP} that is set before the load. */
    static final String LOAD_TRAP = "process.trap";

    /** Followed by a run's number: joins, and writes until {@link #REST}. */
    static final String WRITE = "!write";

    static final String REST = "!rest";

    /** Followed by {@code operation:suffix:count}: that file operation reports {@link #TRAPPED} and never returns. */
    static final String TRAP = "!trap";

    /** Followed by {@code writer=steps} pairs; answered with the first violations, as a list. */
    static final String CHECK = "!check";

    static final String LOADED = "!loaded ";
    static final String REFUSED = "!refused ";
    static final String TRAPPED = "!trapped ";

    /** Followed by {@code writer=step}, when all writes of that step have completed. */
    static final String DONE = "!done ";

    private static final int WRITERS = 3;

    private final String name;
    private final InterceptedDisk disk = new InterceptedDisk(Path.of(System.getProperty(DIRECTORY)));
    private final Grapevine node;
    private final DurableWorkload workload;
    private volatile int currentRun;

    private DurableMember(String name, String address, List<String> seeds) {
        this.name = name;
        this.node = Grapevine.builder("processes")
                .name(name)
                .bind(address)
                .seeds(seeds)
                .storage(disk, SyncPolicy.ALWAYS)
                .build();
        this.workload = new DurableWorkload(node);
    }

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        DurableMember member =
                new DurableMember(args[0], args[1], Arrays.asList(args).subList(2, args.length));
        Optional.ofNullable(System.getProperty(LOAD_TRAP)).ifPresent(member::trap);
        member.load();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            member.obey(List.of(line.split(" ")));
        }
        Runtime.getRuntime().halt(0);
    }

    private void load() {
        try {
            node.bind().block(PATIENCE);
            tell(LOADED + node.currentStorage().orElseThrow().damagedFiles());
        } catch (StorageException refusal) {
            tell(REFUSED + refusal.getMessage());
            Runtime.getRuntime().halt(1);
        }
    }

    private void obey(List<String> words) {
        switch (words.get(0)) {
            case WRITE -> write(Integer.parseInt(words.get(1)));
            case REST -> currentRun = 0;
            case TRAP -> trap(words.get(1));
            case CHECK -> tell(CHECK + " " + workload.violations(words.subList(1, words.size())));
            default -> throw new IllegalArgumentException("Unknown command: " + words);
        }
    }

    private void write(int run) {
        currentRun = run;
        node.join().block(PATIENCE);
        for (int lane = 0; lane < WRITERS; lane++) {
            DurableWorkload.Writer writer = new DurableWorkload.Writer(name + "-" + lane, run);
            tell(DONE + writer + "=0");
            Flux.range(1, DurableWorkload.MAX_STEPS)
                    .takeWhile(step -> currentRun == run)
                    .concatMap(step -> workload.write(writer, step).thenReturn(step), 0)
                    .subscribe(step -> tell(DONE + writer + "=" + step), failure -> {
                        failure.printStackTrace();
                        Runtime.getRuntime().halt(1);
                    });
        }
    }

    private void trap(String description) {
        List<String> parts = List.of(description.split(":"));
        AtomicInteger remaining = new AtomicInteger(Integer.parseInt(parts.get(2)));
        disk.intercept((operation, file) -> {
            if (operation.name().equals(parts.get(0))
                    && file.endsWith(parts.get(1))
                    && remaining.decrementAndGet() == 0) {
                tell(TRAPPED + file);
                new Semaphore(0).acquireUninterruptibly();
            }
        });
    }

    /** In the format of {@link MemberMain#tell}, which needs a bound node. */
    private void tell(String what) {
        System.out.println(MemberMain.MARK + " " + System.currentTimeMillis() + " " + name + " - 0 " + what);
    }
}
