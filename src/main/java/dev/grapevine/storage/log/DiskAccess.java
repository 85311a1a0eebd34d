package dev.grapevine.storage.log;

import dev.grapevine.storage.StorageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Map;
import java.util.Objects;

/** Calls a disk, and turns its errors into exceptions that name the file. */
record DiskAccess(Disk disk) {

    interface Query<T> {
        T get() throws IOException;
    }

    interface Action {
        void run() throws IOException;
    }

    /** Stands for the directory itself in place of a file's name. */
    static final String DIRECTORY = "";

    /** These exceptions carry only a path. */
    private static final Map<Class<?>, String> REASONS = Map.of(
            AccessDeniedException.class, "Permission denied",
            NoSuchFileException.class, "No such file or directory",
            NotDirectoryException.class, "Not a directory");

    <T> T get(String verb, Object file, Query<T> query) {
        try {
            return query.get();
        } catch (IOException failure) {
            String path = locate(file);
            throw new StorageException("Cannot " + verb + " " + path + ": " + reason(failure, path), failure);
        }
    }

    void run(String verb, Object file, Action action) {
        get(verb, file, () -> {
            action.run();
            return file;
        });
    }

    private static String reason(IOException failure, String path) {
        String type = failure.getClass().getSimpleName();
        if (failure instanceof FileSystemException refusal) {
            String reason = REASONS.getOrDefault(refusal.getClass(), refusal.getReason());
            String file = refusal.getFile();
            return (reason == null ? type : reason) + (file == null || file.equals(path) ? "" : " (" + file + ")");
        }
        return Objects.requireNonNullElse(failure.getMessage(), type);
    }

    String locate(Object file) {
        return disk.locate(file.toString());
    }

    void rename(FileName from, FileName to) {
        run("rename", from, () -> disk.rename(from.toString(), to.toString()));
    }

    void delete(FileName file) {
        run("delete", file, () -> disk.delete(file.toString()));
    }

    void syncDirectory() {
        run("sync", DIRECTORY, disk::syncDirectory);
    }
}
