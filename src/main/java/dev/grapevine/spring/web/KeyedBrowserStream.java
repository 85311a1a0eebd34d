package dev.grapevine.spring.web;

import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * A topic whose messages each have a key, such as a user or a room. Obtain one from {@link BrowserStreams#keyed}.
 *
 * <pre>{@code
 * return notices.select("user:" + user.getName(), "room:" + room).events(exchange);
 * }</pre>
 *
 * <p>A key without clients or buffered messages costs nothing. If a client adds a key when it resumes, the key starts
 * at the cursor. To show the recent messages of the key, connect without a cursor.
 *
 * @param <T> the value type
 */
public final class KeyedBrowserStream<T> {

    private static final int MAX_KEYS = 10_000;

    private final Function<Set<String>, BrowserStream<T>> streams;

    KeyedBrowserStream(Function<Set<String>, BrowserStream<T>> streams) {
        this.streams = streams;
    }

    /**
     * Returns the stream of one client. The keys are its access control, so check those that come from the request.
     *
     * @param keys the keys whose messages the client receives; at most 10,000. They may differ when it resumes
     * @return the messages of these keys, in one order
     * @throws IllegalArgumentException if there are too many keys
     */
    public BrowserStream<T> select(String... keys) {
        return select(Arrays.asList(keys));
    }

    /**
     * Returns the stream of one client, like {@link #select(String...)}.
     *
     * @param keys the keys, which are copied
     * @return the messages of these keys, in one order
     * @throws IllegalArgumentException if there are too many keys
     */
    public BrowserStream<T> select(Collection<String> keys) {
        Set<String> distinct = new LinkedHashSet<>(List.copyOf(keys)); // the list rejects null
        if (distinct.size() > MAX_KEYS) {
            throw new IllegalArgumentException(
                    "A client can select at most " + MAX_KEYS + " keys, but there were " + distinct.size());
        }
        return streams.apply(distinct);
    }
}
