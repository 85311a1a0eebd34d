package dev.grapevine.runtime.support;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Measures the heap of this JVM. All sizes are in bytes. */
@NullMarked
public final class JvmHeap {

    private static final long MAX_BYTES = Runtime.getRuntime().maxMemory();
    private static final long MIN_REGION_BYTES = 1 << 20;
    private static final long MAX_REGION_BYTES = 32 << 20;
    private static final long REGIONS = 2048;

    /** The partly filled pages that ZGC needs beside the live objects. Without them, a small heap runs out. */
    private static final long OPEN_PAGES_BYTES = 12 << 20;

    /** An explicit collection promotes all survivors, so this pool holds only what was allocated while it ran. */
    private static final String ZGC_YOUNG_POOL = "ZGC Young Generation";

    /** The collectors that stop all threads and compact the whole heap. */
    private static final Set<String> FULL_COLLECTORS = Set.of("G1 Old Generation", "MarkSweepCompact", "PS MarkSweep");

    private JvmHeap() {}

    public static long max() {
        return MAX_BYTES;
    }

    /** Returns the heap in use, including garbage. */
    public static long used() {
        Runtime runtime = Runtime.getRuntime();
        long free = runtime.freeMemory(); // first, so that a heap that expands in between does not seem emptier
        return runtime.totalMemory() - free + withdrawn();
    }

    /** The parallel collector lowers the maximum as its survivor spaces grow. */
    private static long withdrawn() {
        return Math.max(0, MAX_BYTES - Runtime.getRuntime().maxMemory());
    }

    /**
     * Collects the garbage, and returns the heap in use. Blocks the caller, and with most collectors all threads.
     *
     * @param enough a result up to this may include garbage, which spares a concurrent collector a pause
     */
    public static long collect(long enough) {
        long all = collections(name -> true);
        long full = collections(FULL_COLLECTORS::contains);
        LongSupplier allocated = HotSpot.countAllocations();
        HotSpot.collect();
        long discount = allocated.getAsLong();
        long used = used();
        long use = collections(name -> true) == all ? used : Math.min(used, survived());
        if (use <= enough || collections(FULL_COLLECTORS::contains) > full) {
            return use;
        }
        // The collection was concurrent, so it has kept all that was allocated meanwhile, and the gaps in dense pages.
        long kept = Math.min(use, used - discount);
        if (kept > enough && !isG1()) {
            return kept; // only G1 can close these gaps
        }
        // The discount is too large if several cycles have run, so the live objects have the last word.
        long live = HotSpot.liveBytes().map(bytes -> bytes + OPEN_PAGES_BYTES).orElse(use);
        return collections(FULL_COLLECTORS::contains) > full
                ? Math.min(used(), survived())
                : Math.min(use, Math.max(live, kept));
    }

    private static long collections(Predicate<String> name) {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> name.test(collector.getName()))
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    /** Leaves out what other threads have allocated since the collection. Young pools support no usage threshold. */
    private static long survived() {
        long bytes = withdrawn();
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getType() == MemoryType.HEAP && !pool.getName().equals(ZGC_YOUNG_POOL)) {
                MemoryUsage young = pool.isUsageThresholdSupported() ? null : pool.getCollectionUsage();
                bytes += (young == null ? pool.getUsage() : young).getUsed();
            }
        }
        return bytes;
    }

    /** Returns the heap that large arrays leave unusable, given how much that is in the smallest regions of G1. */
    public static long ofPadding(long padding) {
        long region = Math.max(MIN_REGION_BYTES, Math.min(MAX_REGION_BYTES, max() / REGIONS));
        return padding > 0 && isG1() ? padding / (region / MIN_REGION_BYTES) : 0;
    }

    private static boolean isG1() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .anyMatch(collector -> collector.getName().startsWith("G1"));
    }
}
