package dev.grapevine.leaks;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.netty.buffer.ByteBuf;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakTracker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the Netty buffers that were collected without a release. Like Netty's paranoid level it tracks all of them, but
 * it takes no stack traces, and knows when a collection is unnecessary. Child processes report to the same file.
 */
@NullMarked
public final class BufferLeaks {
    private static final String DETECTOR_PROPERTY = "io.netty.customResourceLeakDetector";
    private static final String REPORT_PROPERTY = "leaks.report";

    /** By name, because Netty 4.1 cannot load it, and then uses its own. */
    private static final String DETECTOR = "dev.grapevine.leaks.BufferLeaks$Detector";

    private static final Path REPORT = Path.of(
            System.getProperty(REPORT_PROPERTY, System.getProperty("java.io.tmpdir") + "/leaks-" + UUID.randomUUID()));
    private static final Set<Tracker<?>> UNRELEASED = ConcurrentHashMap.newKeySet();
    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

    private static volatile String test = "the process " + System.getProperty("sun.java.command");

    static {
        if (System.getProperty(REPORT_PROPERTY) != null) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> collect(true)));
        }
    }

    private BufferLeaks() {}

    /** Returns the JVM options with which a leak in a child process fails the test. */
    public static List<String> childOptions() {
        return List.of("-D" + DETECTOR_PROPERTY + "=" + DETECTOR, "-D" + REPORT_PROPERTY + "=" + REPORT);
    }

    /** Must precede the first use of Netty. */
    static void install() {
        System.setProperty(DETECTOR_PROPERTY, DETECTOR);
    }

    static void attributeTo(String name) {
        test = name;
    }

    static synchronized void assertNone(boolean isLastCheck) {
        collect(isLastCheck);
        if (Files.exists(REPORT)) {
            try {
                List<String> leaks = Files.readAllLines(REPORT);
                Files.delete(REPORT);
                throw new AssertionError("Leaked " + leaks.size() + " Netty buffers, allocated during "
                        + leaks.stream().distinct().limit(10).toList()
                        + ". For stack traces, run with -Dio.netty.leakDetection.level=paranoid");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** A buffer that stays in use, as in a cached Spring context, causes only one collection before the last. */
    private static synchronized void collect(boolean isLastCheck) {
        if (UNRELEASED.stream().anyMatch(tracker -> isLastCheck || !tracker.wasChecked)) {
            System.gc();
        }
        for (Tracker<?> tracker : UNRELEASED) {
            tracker.wasChecked = true;
            if (tracker.refersTo(null)) {
                report(tracker);
            }
        }
    }

    private static synchronized void report(Tracker<?> tracker) {
        if (UNRELEASED.remove(tracker)) {
            Throwable use = tracker.lastUse;
            String trace = use == null ? "" : ", last used at " + Arrays.toString(use.getStackTrace());
            try {
                Files.write(REPORT, List.of(tracker.owner + trace), CREATE, APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Netty creates one for each type of resource, and requires both constructors. */
    public static final class Detector<T> extends ResourceLeakDetector<T> {
        public Detector(Class<?> type, int samplingInterval) {
            super(type, samplingInterval);
        }

        public Detector(Class<?> type, int samplingInterval, long unusedMaxActive) {
            this(type, samplingInterval);
        }

        @Override
        public @Nullable ResourceLeakTracker<T> track(T resource) {
            return resource instanceof ByteBuf ? trackForcibly(resource) : super.track(resource);
        }

        @Override
        public ResourceLeakTracker<T> trackForcibly(T resource) {
            if (COLLECTED.poll() instanceof Tracker<?> leaked) { // now, because the process may be killed
                report(leaked);
            }
            Tracker<T> tracker = new Tracker<>(resource);
            if (isRecordEnabled()) {
                tracker.record();
            }
            UNRELEASED.add(tracker);
            return tracker;
        }
    }

    private static final class Tracker<T> extends PhantomReference<Object> implements ResourceLeakTracker<T> {
        final String owner = test;
        boolean wasChecked;
        volatile @Nullable Throwable lastUse;

        Tracker(T buffer) {
            super(buffer, COLLECTED);
        }

        @Override
        public void record() {
            lastUse = new Throwable();
        }

        @Override
        public void record(Object hint) {
            record();
        }

        @Override
        public boolean close(T buffer) {
            try {
                return UNRELEASED.remove(this);
            } finally {
                clear();
                Reference.reachabilityFence(buffer);
            }
        }
    }
}
