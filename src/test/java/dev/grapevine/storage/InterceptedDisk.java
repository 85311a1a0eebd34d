package dev.grapevine.storage;

import dev.grapevine.Await;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.DiskFile;
import dev.grapevine.storage.log.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import reactor.core.scheduler.Scheduler;

/** A real directory with an interceptor that can observe, stall or fail each file operation. */
public final class InterceptedDisk implements Disk {

    public enum Operation {
        CREATE,
        READ,
        APPEND,
        SYNC,
        RENAME,
        DELETE
    }

    public interface Interceptor {
        void before(Operation operation, String file) throws IOException;
    }

    private final Disk disk;
    private volatile Interceptor interceptor = (operation, file) -> {};

    public InterceptedDisk(Path directory) {
        this.disk = new FileDisk(directory);
    }

    public void intercept(Interceptor interceptor) {
        this.interceptor = interceptor;
    }

    /** Fails an operation on all files whose name has the suffix, until {@link #repair()}. */
    void fail(Operation failing, String suffix, String reason) {
        intercept((operation, file) -> {
            if (operation == failing && file.endsWith(suffix)) {
                throw new IOException(reason);
            }
        });
    }

    void repair() {
        intercept((operation, file) -> {});
    }

    /** Blocks an operation on all files whose name has the suffix, until the stall is closed. */
    public Stall stall(Operation stalling, String suffix) {
        Stall stall = new Stall(new CountDownLatch(1), new CountDownLatch(1));
        intercept((operation, file) -> {
            if (operation == stalling && file.endsWith(suffix)) {
                stall.reached.countDown();
                Await.opened(stall.released);
            }
        });
        return stall;
    }

    public record Stall(CountDownLatch reached, CountDownLatch released) implements AutoCloseable {

        public void awaitReached() {
            Await.opened(reached);
        }

        @Override
        public void close() {
            released.countDown();
        }
    }

    /** Interceptors see the final name of a file, because a log stays open when it loses its temporary one. */
    private void before(Operation operation, String name) throws IOException {
        interceptor.before(operation, name.replace(".tmp", ""));
    }

    @Override
    public String locate(String name) {
        return disk.locate(name);
    }

    @Override
    public Scheduler newScheduler() {
        return disk.newScheduler();
    }

    @Override
    public void lock() throws IOException {
        disk.lock();
    }

    @Override
    public void unlock() throws IOException {
        disk.unlock();
    }

    @Override
    public void verify(String name) throws IOException {
        disk.verify(name);
    }

    @Override
    public List<String> list() throws IOException {
        return disk.list();
    }

    @Override
    public DiskFile create(String name) throws IOException {
        before(Operation.CREATE, name);
        return new InterceptedFile(disk.create(name), name);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return new InterceptedFile(disk.open(name), name);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        before(Operation.RENAME, from);
        disk.rename(from, to);
    }

    @Override
    public void delete(String name) throws IOException {
        before(Operation.DELETE, name);
        disk.delete(name);
    }

    @Override
    public void syncDirectory() throws IOException {
        disk.syncDirectory();
    }

    @Override
    public byte[] readIdentity() throws IOException {
        return disk.readIdentity();
    }

    @Override
    public void writeIdentity(byte[] record, boolean isFinal) throws IOException {
        disk.writeIdentity(record, isFinal);
    }

    @Override
    public void updateIdentity(byte[] record) throws IOException {
        disk.updateIdentity(record);
    }

    private final class InterceptedFile implements DiskFile {

        private final DiskFile file;
        private final String name;

        InterceptedFile(DiskFile file, String name) {
            this.file = file;
            this.name = name;
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void read(long position, ByteBuffer target) throws IOException {
            before(Operation.READ, name);
            file.read(position, target);
        }

        /** Intercepts after half of the bytes, so that a failure or a kill leaves a torn write. */
        @Override
        public void append(ByteBuffer source) throws IOException {
            int half = source.remaining() / 2;
            file.append(source.slice(source.position(), half));
            before(Operation.APPEND, name);
            file.append(source.position(source.position() + half));
        }

        @Override
        public void sync() throws IOException {
            before(Operation.SYNC, name);
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
