package dev.grapevine.storage.log;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** A directory in memory that records the calls which change it, such as {@code "sync 0000000001-0000002a.log"}. */
public final class MemoryDisk implements Disk {

    public final List<String> calls = new ArrayList<>();

    /** Selects the calls that fail. */
    public Predicate<String> fails = call -> false;

    public Scheduler scheduler = Schedulers.immediate();

    private final Map<String, Content> files = new TreeMap<>();
    private boolean isLocked;
    private int openFiles;

    private static final class Content extends ByteArrayOutputStream {
        String name;

        Content(String name) {
            this.name = name;
        }

        void read(long position, ByteBuffer target) {
            target.put(ByteBuffer.wrap(buf, 0, count).slice((int) position, target.remaining()));
        }
    }

    public MemoryDisk copy() {
        MemoryDisk copy = new MemoryDisk();
        files.forEach((name, content) -> copy.put(name, content.toByteArray()));
        return copy;
    }

    public byte[] get(String name) {
        return files.get(name).toByteArray();
    }

    public MemoryDisk put(String name, byte[] bytes) {
        Content content = new Content(name);
        content.writeBytes(bytes);
        files.put(name, content);
        return this;
    }

    public MemoryDisk flip(String name, int bit) {
        byte[] bytes = get(name);
        bytes[bit / 8] ^= (byte) (1 << (bit % 8));
        return put(name, bytes);
    }

    public MemoryDisk without(List<String> names) {
        names.forEach(files::remove);
        return this;
    }

    /** Returns the names that end with a suffix, oldest first. */
    public List<String> named(String suffix) {
        return list().stream().filter(name -> name.endsWith(suffix)).toList();
    }

    public Map<String, String> hex() {
        Map<String, String> all = new TreeMap<>();
        files.forEach((name, content) -> all.put(name, HexFormat.of().formatHex(content.toByteArray())));
        return all;
    }

    public long bytes() {
        return files.values().stream().mapToLong(Content::size).sum();
    }

    /** Returns whether the lock and all files have been released. */
    public boolean isReleased() {
        return !isLocked && openFiles == 0;
    }

    private void call(String verb, String name) throws IOException {
        String call = (verb + " " + name).strip();
        calls.add(call);
        if (fails.test(call)) {
            throw new IOException("Input/output error");
        }
    }

    private Content existing(String name) throws NoSuchFileException {
        Content content = files.get(name);
        if (content == null) {
            throw new NoSuchFileException(locate(name));
        }
        return content;
    }

    @Override
    public String locate(String name) {
        return "/data/" + name;
    }

    @Override
    public Scheduler newScheduler() {
        return scheduler;
    }

    @Override
    public void lock() {
        isLocked = true;
    }

    @Override
    public void unlock() {
        isLocked = false;
    }

    @Override
    public List<String> list() {
        return List.copyOf(files.keySet());
    }

    @Override
    public DiskFile create(String name) throws IOException {
        call("create", name);
        if (files.putIfAbsent(name, new Content(name)) != null) {
            throw new FileAlreadyExistsException(locate(name));
        }
        return open(name);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return new OpenFile(existing(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        call("rename", from);
        existing(from).name = to;
        files.put(to, files.remove(from));
    }

    @Override
    public void delete(String name) throws IOException {
        call("delete", name);
        files.remove(name);
    }

    @Override
    public void syncDirectory() throws IOException {
        call("syncDirectory", "");
    }

    private final class OpenFile implements DiskFile {

        private final Content content;
        private boolean isClosed;

        OpenFile(Content content) {
            this.content = content;
            openFiles++;
        }

        @Override
        public long size() {
            return content.size();
        }

        @Override
        public void read(long position, ByteBuffer target) {
            content.read(position, target);
        }

        @Override
        public void append(ByteBuffer source) throws IOException {
            change("append");
            content.write(source.array(), source.arrayOffset() + source.position(), source.remaining());
            source.position(source.limit());
        }

        @Override
        public void sync() throws IOException {
            change("sync");
        }

        private void change(String verb) throws IOException {
            if (isClosed) {
                throw new ClosedChannelException();
            }
            call(verb, content.name);
        }

        @Override
        public void close() {
            openFiles -= isClosed ? 0 : 1;
            isClosed = true;
        }
    }
}
