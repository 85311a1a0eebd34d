package dev.grapevine;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.runtime.store.StoreType;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.DirectoryReport;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The command that verifies a storage directory or a backup, and lists its stores: {@code java -jar grapevine.jar
 * <directory>}. It needs no other jar, changes nothing, and does not disturb a node that is using the directory.
 *
 * <p>{@code BYTES} counts keys and values. {@code ENTRIES} includes expired entries that are still stored. Stores of
 * the type {@code internal} are the library's own, such as the enqueued jobs in {@code grapevine.jobs}.
 */
public final class StorageInspector {

    private static final int INTACT = 0;
    private static final int DAMAGED = 1;
    private static final int UNREADABLE = 2;

    /** The name comes last, because it may contain spaces. */
    private static final String ROW = "%-10s %12s %15s  %s%n";

    private record Row(String name, String type, long entries, long bytes) {

        static Row of(StoredState store) {
            SortedTree<Siblings> entries = store.state().entries();
            long bytes = 0;
            for (Iterator<Map.Entry<Bytes, Siblings>> all = entries.iterator(null); all.hasNext(); ) {
                Map.Entry<Bytes, Siblings> entry = all.next();
                bytes += entry.getKey().length();
                for (Sibling sibling : entry.getValue().all()) {
                    bytes += sibling.value().length();
                }
            }
            String name = TypedValue.name(store.store());
            String type = Trait.ESSENTIAL.appliesToStore(name)
                    ? "internal"
                    : StoreType.labelOf(
                            store.store(), entries.at(0).getValue().winner().value());
            return new Row(name, type, entries.size(), bytes);
        }

        Row plus(Row other) {
            return new Row(name, type, entries + other.entries, bytes + other.bytes);
        }
    }

    private StorageInspector() {}

    /**
     * Runs the command, and exits with 0 if the directory is intact, 1 if it is damaged, and 2 if it cannot be read. The
     * output is UTF-8.
     *
     * @param args the directory
     */
    public static void main(String[] args) {
        System.exit(run(List.of(args), writer(FileDescriptor.out), writer(FileDescriptor.err)));
    }

    private static PrintWriter writer(FileDescriptor stream) {
        return new PrintWriter(new FileOutputStream(stream), true, StandardCharsets.UTF_8);
    }

    static int run(List<String> args, PrintWriter out, PrintWriter err) {
        if (args.size() != 1 || args.get(0).startsWith("-")) {
            err.println("Usage: java -jar grapevine.jar <storage directory>");
            err.println("Exits with 0 if it is intact, 1 if it is damaged, and 2 if it cannot be read.");
            return UNREADABLE;
        }
        try {
            DirectoryReport report = DirectoryReport.read(Path.of(args.get(0)));
            print(report, out);
            return report.problems().isEmpty() ? INTACT : DAMAGED;
        } catch (StorageException | InvalidPathException failure) {
            err.println(LogSanitizer.sanitize(String.valueOf(failure.getMessage())));
        } catch (OutOfMemoryError exhausted) {
            err.println("The stored state does not fit in the heap. Raise -Xmx");
        }
        return UNREADABLE;
    }

    private static void print(DirectoryReport report, PrintWriter out) {
        String cluster = LogSanitizer.sanitize(Objects.requireNonNullElse(report.cluster(), "unknown"));
        out.println("cluster " + cluster + ", " + report.bytes() + " bytes in " + report.files() + " file(s)");
        Map<Row, Row> rows = new TreeMap<>(Comparator.comparing(Row::name).thenComparing(Row::type));
        report.stores().stream()
                .filter(store -> store.state().entries().size() > 0)
                .map(Row::of)
                .forEach(row -> rows.merge(row, row, Row::plus)); // a map has a second store for entries with a TTL
        out.printf(Locale.ROOT, ROW, "TYPE", "ENTRIES", "BYTES", "STORE");
        for (Row row : rows.values()) {
            out.printf(Locale.ROOT, ROW, row.type, row.entries, row.bytes, LogSanitizer.sanitize(row.name));
        }
        report.problems().forEach(problem -> out.println(LogSanitizer.sanitize(problem)));
        out.println(report.problems().isEmpty() ? "intact" : "damaged");
    }
}
