package dev.grapevine.process;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The side effects of a {@link Deployment}'s handlers, in one file that stands for the systems outside the cluster. */
final class EffectLog {

    record Effect(String instance, long millis) {}

    /** Appends each line with one unbuffered write, so lines do not interleave and survive a kill. */
    record Writer(Path file, String instance) {

        void record(String event, String id) {
            String line = event + " " + id + " " + instance + " " + System.currentTimeMillis() + "\n";
            try (OutputStream out = new FileOutputStream(file.toFile(), true)) {
                out.write(line.getBytes(US_ASCII));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final Path file;
    private final Map<String, Map<String, List<Effect>>> effects = new HashMap<>();
    private long position;

    EffectLog(Path file) throws IOException {
        this.file = Files.createFile(file);
    }

    Path file() {
        return file;
    }

    /** Reads the complete lines that were appended since the last call. */
    synchronized void refresh() {
        try (InputStream in = new FileInputStream(file.toFile())) {
            in.skipNBytes(position);
            String text = new String(in.readAllBytes(), US_ASCII);
            int length = text.lastIndexOf('\n') + 1;
            position += length;
            text.substring(0, length).lines().map(line -> line.split(" ")).forEach(this::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void add(String[] fields) {
        effects.computeIfAbsent(fields[0], event -> new HashMap<>())
                .computeIfAbsent(fields[1], id -> new ArrayList<>())
                .add(new Effect(fields[2], Long.parseLong(fields[3])));
    }

    /** The occurrences of an event for one operation, oldest first, as of the last {@link #refresh}. */
    synchronized List<Effect> of(String event, String id) {
        return List.copyOf(effects.getOrDefault(event, Map.of()).getOrDefault(id, List.of()));
    }
}
