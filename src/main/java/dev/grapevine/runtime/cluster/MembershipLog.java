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
 * Who came and who went, for people: what happens within a second is one line a kind, with names and addresses of the
 * first few, so that a cluster of hundreds that starts at once writes a few lines and not hundreds.
 */
public final class MembershipLog {

    /** For how long news is gathered from the first on. */
    static final Duration WINDOW = Duration.ofSeconds(1);

    /** Most members that a line names. */
    static final int MAX_NAMED = 8;

    private enum Kind {
        JOINED,
        LEFT,
        DIED
    }

    /** What has happened since the last line. */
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
     * No news yet.
     *
     * @param nanos monotonic time in nanoseconds
     * @param size how many members are in the view
     * @param lines takes what is told
     */
    public MembershipLog(LongSupplier nanos, IntSupplier size, Consumer<String> lines) {
        this.nanos = nanos;
        this.size = size;
        this.lines = lines;
    }

    /** What happened to a member other than this one; how those fare that stay is no news here. */
    public void happened(MembershipEvent event) {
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
            summary.named.add(described(member));
        }
    }

    /** A member as people know it. */
    public static String described(Member member) {
        String address = member.address().toString();
        return member.name().equals(address) ? address : member.name() + " (" + address + ")";
    }

    public boolean isGathering() {
        return !pending.isEmpty();
    }

    /** Time has passed. */
    public void tick() {
        if (!pending.isEmpty() && nanos.getAsLong() - windowStart >= WINDOW.toNanos()) {
            tell();
        }
    }

    /** Tells what was gathered, however young it is. */
    public void tell() {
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
