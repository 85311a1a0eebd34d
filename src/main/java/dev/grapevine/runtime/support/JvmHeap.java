package dev.grapevine.runtime.support;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import org.jspecify.annotations.NullMarked;

/** Measures the heap of this JVM. All sizes are in bytes. */
@NullMarked
public final class JvmHeap {

    private static final long MIN_REGION_BYTES = 1 << 20;
    private static final long MAX_REGION_BYTES = 32 << 20;
    private static final long REGIONS = 2048;

    /** An explicit collection promotes all survivors, so this pool holds only what was allocated while it ran. */
    private static final String ZGC_YOUNG_POOL = "ZGC Young Generation";

    private JvmHeap() {}

    public static long max() {
        return Runtime.getRuntime().maxMemory();
    }

    /** Returns the heap in use, including garbage. */
    public static long used() {
        Runtime runtime = Runtime.getRuntime();
        long free = runtime.freeMemory(); // first, so that a heap that expands in between does not seem emptier
        return runtime.totalMemory() - free;
    }

    /** Collects the garbage, and returns the heap in use. Blocks the caller, and with most collectors all threads. */
    public static long collect() {
        long before = collections();
        System.gc();
        long used = used();
        return collections() == before ? used : Math.min(used, survived());
    }

    private static long collections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    /** Leaves out what other threads have allocated since the collection. Young pools support no usage threshold. */
    private static long survived() {
        long bytes = 0;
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
