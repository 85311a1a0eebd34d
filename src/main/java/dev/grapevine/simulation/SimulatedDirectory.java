package dev.grapevine.simulation;

import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The names on a {@link SimulatedDisk}, and the changes to them that a power cut may undo. */
final class SimulatedDirectory {

    /** A creation has no old name, and a deletion no new one. */
    private record Change(
            SimulatedFile file,
            @Nullable String oldName,
            @Nullable String newName) {

        void applyTo(Map<String, SimulatedFile> names) {
            if (oldName != null) {
                names.remove(oldName, file);
            }
            if (newName != null) {
                names.values().remove(file); // an earlier rename may have been lost
                names.put(newName, file);
            }
        }
    }

    private final SortedMap<String, SimulatedFile> current = new TreeMap<>();
    private final SortedMap<String, SimulatedFile> durable = new TreeMap<>();
    private final List<Change> unsynced = new ArrayList<>();

    SortedMap<String, SimulatedFile> files() {
        return Collections.unmodifiableSortedMap(current);
    }

    long bytes() {
        return current.values().stream().mapToLong(SimulatedFile::size).sum();
    }

    SimulatedFile get(String name) throws NoSuchFileException {
        SimulatedFile file = current.get(name);
        if (file == null) {
            throw new NoSuchFileException(name);
        }
        return file;
    }

    SimulatedFile create(String name) throws FileAlreadyExistsException {
        if (current.containsKey(name)) {
            throw new FileAlreadyExistsException(name);
        }
        SimulatedFile file = new SimulatedFile(new byte[0]);
        apply(new Change(file, null, name));
        return file;
    }

    void rename(String from, String to) throws NoSuchFileException {
        apply(new Change(get(from), from, to));
    }

    void delete(String name) {
        SimulatedFile file = current.get(name);
        if (file != null) {
            apply(new Change(file, name, null));
        }
    }

    private void apply(Change change) {
        change.applyTo(current);
        unsynced.add(change);
    }

    void sync() {
        unsynced.clear();
        durable.clear();
        durable.putAll(current);
    }

    void replace(Map<String, byte[]> contents) {
        current.clear();
        contents.forEach((name, content) -> current.put(name, new SimulatedFile(content)));
        sync();
    }

    /** Loses each unsynced change and sector with the given probability. */
    void cutPower(SimulationRandom random, double loss) {
        current.clear();
        current.putAll(durable);
        for (Change change : unsynced) {
            if (random.nextDouble() >= loss) {
                change.applyTo(current);
            }
        }
        sync();
        current.values().forEach(file -> file.cutPower(random, loss));
    }
}
