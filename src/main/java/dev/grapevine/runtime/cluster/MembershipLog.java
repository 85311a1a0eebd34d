package dev.grapevine.runtime.cluster;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Summarizes joins, leaves and deaths for the log. The events within one second become one line, grouped by kind, with
 * the names and addresses of the first few members. A cluster of hundreds that starts simultaneously thus logs only a
 * few lines.
 */
public final class MembershipLog {

    /** How long events are collected, measured from the first one. */
    static final Duration WINDOW = Duration.ofSeconds(1);

    /** The maximum number of members that a line names per kind. */
    static final int MAX_NAMED = 8;

    private enum Kind {
        JOINED,
        LEFT,
        DIED
    }

    /** The events of one kind since the last line. */
    private static final class Summary {
        private final List<String> named = new ArrayList<>();
        private int count;
    }

    private final LongSupplier nanos;
    private final IntSupplier size;
    private final Consumer<String> lines;
    private final Map<Kind, Summary> pending = new EnumMap<>(Kind.class);
    private long windowStart;

    /**
     * Creates a log without pending events.
     *
     * @param nanos supplies the monotonic time in nanoseconds
     * @param size supplies the number of members in the view
     * @param lines receives the summary lines
     */
    public MembershipLog(LongSupplier nanos, IntSupplier size, Consumer<String> lines) {
        this.nanos = nanos;
        this.size = size;
        this.lines = lines;
    }

    /** Records that another member joined, left or died. Other events are ignored. */
    public void onEvent(MembershipEvent event) {
        switch (event.type()) {
            case JOINED -> add(Kind.JOINED, event.member());
            case LEFT -> add(Kind.LEFT, event.member());
            case DIED -> add(Kind.DIED, event.member());
            default -> {}
        }
    }

    private void add(Kind kind, Member member) {
        if (pending.isEmpty()) {
            windowStart = nanos.getAsLong();
        }
        Summary summary = pending.computeIfAbsent(kind, first -> new Summary());
        summary.count++;
        if (summary.named.size() < MAX_NAMED) {
            summary.named.add(describe(member));
        }
    }

    /** Formats a member for the log: its name and address, or only the address if they are equal. */
    public static String describe(Member member) {
        String address = member.address().toString();
        return member.name().equals(address) ? address : member.name() + " (" + address + ")";
    }

    public boolean hasPending() {
        return !pending.isEmpty();
    }

    /** Logs the pending events if their window has elapsed. */
    public void tick() {
        if (!pending.isEmpty() && nanos.getAsLong() - windowStart >= WINDOW.toNanos()) {
            flush();
        }
    }

    /** Logs the pending events immediately. */
    public void flush() {
        if (!pending.isEmpty()) {
            lines.accept(pending.entrySet().stream()
                    .map(summary -> line(summary.getKey(), summary.getValue()))
                    .collect(Collectors.joining("; ", "", "; members now: " + size.getAsInt())));
            pending.clear();
        }
    }

    private static String line(Kind kind, Summary summary) {
        String label =
                switch (kind) {
                    case JOINED -> "joined: ";
                    case LEFT -> "left: ";
                    case DIED -> "died: ";
                };
        int more = summary.count - summary.named.size();
        return label + String.join(", ", summary.named) + (more > 0 ? " and " + more + " more" : "");
    }
}
