package dev.grapevine.spring.web;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * Tells the cursors of one connection's topics apart in its event ids.
 *
 * <p>The id of a single topic is its {@link Cursor}. Otherwise an id has a part for each topic: a dot, six hexadecimal
 * digits that derive from the stream's name, and the cursor. A stream that finds no part of its own gets a reset.
 */
final class ConnectionIds {

    private static final int TAG_LENGTH = 7;
    private static final Pattern CURSOR = Pattern.compile("[\\w-]{1," + Cursor.MAX_LENGTH + "}");

    private final Set<String> tags = new HashSet<>();
    private volatile boolean isShared;
    private final boolean knowsAllStreams;

    /** Creates the ids of streams that may share their connection with unknown others. */
    ConnectionIds() {
        this(false);
    }

    private ConnectionIds(boolean knowsAllStreams) {
        this.knowsAllStreams = knowsAllStreams;
    }

    /** Returns ids that every stream of a connection will use. */
    static ConnectionIds ofConnection() {
        return new ConnectionIds(true);
    }

    boolean knowsAllStreams() {
        return knowsAllStreams;
    }

    /** Returns the instance that a response of Spring MVC has put into the context, or else the given one. */
    static ConnectionIds of(ContextView context, Supplier<ConnectionIds> otherwise) {
        return context.<ConnectionIds>getOrEmpty(ConnectionIds.class).orElseGet(otherwise);
    }

    /** Returns the tag of a stream that resumes from an id. Streams of the same name are numbered in order. */
    synchronized String claim(@Nullable String name, @Nullable String id) {
        String tag = tag(name, 0);
        for (int number = 1; !tags.add(tag); number++) {
            tag = tag(name, number);
        }
        // A bare cursor would also fit another stream of the same topic, which the client had on its last connection.
        isShared |= tags.size() > 1 || tagOf(id) != null;
        return tag;
    }

    private static String tag(@Nullable String name, int number) {
        CRC32 crc = new CRC32();
        crc.update((number + "/" + (name == null ? "" : name)).getBytes(StandardCharsets.UTF_8));
        return "." + HexFormat.of().toHexDigits(crc.getValue(), TAG_LENGTH - 1);
    }

    synchronized void release(String tag) {
        tags.remove(tag);
    }

    synchronized boolean hasOpenStreams() {
        return !tags.isEmpty();
    }

    /** Returns whether ids need tags. */
    boolean isShared() {
        return isShared;
    }

    /** Returns the tag of an id's first part, or null if it has no parts. */
    static @Nullable String tagOf(@Nullable String id) {
        return id != null && id.length() > TAG_LENGTH && id.charAt(0) == '.' ? id.substring(0, TAG_LENGTH) : null;
    }

    /** Returns a stream's cursor from untrusted text: null for a new client, and an unreadable one if there is none. */
    static @Nullable String cursorOf(String tag, @Nullable String id) {
        if (id == null || id.isEmpty()) {
            return null;
        }
        String cursor = id;
        int part = id.indexOf(tag);
        if (part >= 0) {
            int end = id.indexOf('.', part + 1);
            cursor = id.substring(part + TAG_LENGTH, end < 0 ? id.length() : end);
        }
        return CURSOR.matcher(cursor).matches() ? cursor : Cursor.UNREADABLE;
    }

    /** Returns the id of cursors by tag. It omits those that are empty or do not fit. */
    static String join(Map<String, String> cursors) {
        StringBuilder id = new StringBuilder();
        cursors.forEach((tag, cursor) -> {
            if (!cursor.isEmpty() && id.length() + TAG_LENGTH + cursor.length() <= Cursor.MAX_LENGTH) {
                id.append(tag).append(cursor);
            }
        });
        return id.isEmpty() ? Cursor.UNREADABLE : id.toString();
    }
}
