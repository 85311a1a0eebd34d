package dev.grapevine.storage.log;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The name of a log or snapshot, ordered as the files are replayed. Snapshot <i>n</i> holds the state at the start of
 * log <i>n</i>.
 *
 * @param salt seeds the checksums of the block headers, so that a stored value cannot imitate a block
 * @param suffix empty, {@link #TEMPORARY} or {@link #DAMAGED}
 */
record FileName(long generation, boolean isLog, int salt, String suffix) implements Comparable<FileName> {

    static final String TEMPORARY = ".tmp";
    static final String DAMAGED = ".damaged";

    private static final int DIGITS = 10;
    private static final Pattern PATTERN =
            Pattern.compile("([0-9]{10})-([0-9a-f]{8})\\.(log|snapshot)(|\\.tmp|\\.damaged)");
    private static final Comparator<FileName> ORDER = Comparator.comparingLong(FileName::generation)
            .thenComparing(FileName::isLog)
            .thenComparingInt(FileName::salt)
            .thenComparing(FileName::suffix);

    /** Returns null for the name of a foreign file. */
    static @Nullable FileName parse(String name) {
        Matcher parts = PATTERN.matcher(name);
        return parts.matches()
                ? new FileName(
                        Long.parseLong(parts.group(1)),
                        parts.group(3).equals("log"),
                        HexFormat.fromHexDigits(parts.group(2)),
                        parts.group(4))
                : null;
    }

    static String prefix(long generation) {
        String digits = Long.toString(generation);
        return "0".repeat(DIGITS - digits.length()) + digits + "-";
    }

    FileName withSuffix(String other) {
        return new FileName(generation, isLog, salt, other);
    }

    /** A node's own snapshots begin with generation 2. */
    boolean isBackup() {
        return generation == 1 && !isLog && suffix.isEmpty();
    }

    boolean isDamaged() {
        return suffix.equals(DAMAGED);
    }

    @Override
    public int compareTo(FileName other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return prefix(generation) + HexFormat.of().toHexDigits(salt) + (isLog ? ".log" : ".snapshot") + suffix;
    }
}
