package dev.grapevine.runtime.lease;

import dev.grapevine.internal.LogSanitizer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A user's name within one of the name spaces. */
record LeaseName(Kind kind, String name) {

    enum Kind {
        LOCK('l', "lease"),
        ONCE('o', "once-only name"),
        TASK('t', "scheduled task");

        private final char code;
        private final String noun;

        Kind(char code, String noun) {
            this.code = code;
            this.noun = noun;
        }
    }

    private static final int MAX_LENGTH = 1_024;

    LeaseName {
        if (name.isBlank()
                || name.length() > MAX_LENGTH
                || !StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
            throw new IllegalArgumentException("The name of a " + kind.noun + " must be 1 to " + MAX_LENGTH
                    + " characters of valid text and not blank, but has " + name.length() + ": '"
                    + LogSanitizer.sanitize(name.substring(0, Math.min(name.length(), 100))) + "'");
        }
    }

    /** Returns the prefix of this name's keys. The length keeps {@code a} apart from {@code a/b}. */
    String prefix() {
        return kind.code + (name.length() + ":") + name + "/";
    }

    /** Returns the lock that has a {@link #prefix}, or null if it is that of anything else. */
    static @Nullable LeaseName lockOf(String prefix) {
        String name = prefix.substring(prefix.indexOf(':') + 1, Math.max(prefix.indexOf(':') + 1, prefix.length() - 1));
        boolean isLock = !name.isBlank() && name.length() <= MAX_LENGTH && prefix.charAt(0) == Kind.LOCK.code;
        return isLock ? new LeaseName(Kind.LOCK, name) : null;
    }

    @Override
    public String toString() {
        return kind.noun + " '" + LogSanitizer.sanitize(name) + "'";
    }
}
