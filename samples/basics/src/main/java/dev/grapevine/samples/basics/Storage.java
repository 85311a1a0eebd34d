package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** With a storage directory, replicated state survives even when no member is left running. */
public final class Storage {

    public static void main(String[] args) throws IOException {
        Path directory = Files.createTempDirectory("grapevine-basics");
        try {
            run(directory, "blue");
            run(directory, "green");
            run(directory, "red");
        } finally {
            delete(directory);
        }
    }

    /** Starts a new node, which finds what the previous one has stored, changes it, and stops. */
    private static void run(Path directory, String colour) {
        try (Grapevine node = Grapevine.builder("basics")
                .bind("127.0.0.1:0")
                .storage(directory)
                .build()) {
            node.start().then(node.ready()).block();

            ReplicatedCounter runs = node.counter("runs");
            runs.add(1).block();

            ReplicatedMap<String, String> settings = node.map("settings", Codecs.utf8());
            System.out.printf("run %d finds %s and writes colour=%s%n", runs.value(), settings.snapshot(), colour);
            settings.put("colour", colour).block();
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
