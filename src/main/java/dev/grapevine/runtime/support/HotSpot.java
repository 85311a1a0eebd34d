package dev.grapevine.runtime.support;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.JMRuntimeException;
import javax.management.ObjectName;
import org.jspecify.annotations.NullMarked;

/** The diagnostics of HotSpot that {@link JvmHeap} needs. Each has a fallback for a runtime that lacks it. */
@NullMarked
final class HotSpot {

    private static final Pattern TOTAL = Pattern.compile("\nTotal +\\d+ +(\\d+)");

    private HotSpot() {}

    /** Runs the collection of {@link System#gc()}, even if that method is disabled. */
    static void collect() {
        boolean isDisabled = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .anyMatch(argument -> argument.endsWith("+DisableExplicitGC"));
        if (!isDisabled || run("gcRun").isEmpty()) {
            System.gc();
        }
    }

    /** Stops all threads to add up the live objects. A collector that has a full collection runs it first. */
    static Optional<Long> liveBytes() {
        return run("gcClassHistogram")
                .map(TOTAL::matcher)
                .filter(Matcher::find)
                .map(total -> Long.valueOf(total.group(1)));
    }

    /** Returns a supplier of the bytes that today's threads allocate from now on, or of 0 if they are not counted. */
    static LongSupplier countAllocations() {
        if (ModuleLayer.boot().findModule("jdk.management").isEmpty()
                || !(ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads)
                || !threads.isThreadAllocatedMemorySupported()) {
            return () -> 0;
        }
        long[] ids = threads.getAllThreadIds();
        long[] before = threads.getThreadAllocatedBytes(ids);
        return () -> {
            long[] after = threads.getThreadAllocatedBytes(ids); // -1 for a thread that has ended
            return IntStream.range(0, ids.length)
                    .mapToLong(i -> Math.max(0, after[i] - before[i]))
                    .sum();
        };
    }

    private static Optional<String> run(String command) {
        try {
            ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
            Object[] noOptions = {new String[0]};
            String[] signature = {String[].class.getName()};
            return Optional.of(String.valueOf(
                    ManagementFactory.getPlatformMBeanServer().invoke(commands, command, noOptions, signature)));
        } catch (JMException | JMRuntimeException unsupported) {
            return Optional.empty();
        }
    }
}
