package dev.grapevine.process;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/** What happened to requests and jobs, in one file per process. Writes are unbuffered, so they survive a kill. */
final class CallJournal {

    /** An event, which is recorded with the id of its request or job. */
    enum Event {
        REQUESTED,
        HANDLED,
        ANSWERED,
        SENT,
        STARTED,
        FINISHED,
        ACKNOWLEDGED,
        /** Recorded with the error instead of the id. */
        FAILED
    }

    private final FileOutputStream file;

    CallJournal(Path folder, String member) throws IOException {
        file = new FileOutputStream(folder.resolve(member).toFile(), true);
    }

    void record(Event event, String text) {
        try {
            file.write((event + " " + text + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** What these members have recorded with an event so far. */
    static List<String> read(Path folder, Event event, Collection<String> members) {
        String prefix = event + " ";
        return members.stream()
                .flatMap(member -> completeLines(folder.resolve(member)).lines())
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }

    private static String completeLines(Path file) {
        try {
            String text = Files.readString(file);
            return text.substring(0, text.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
