package dev.grapevine.request;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The timeout, destination and headers of calls to a {@link RequestService}. Immutable.
 *
 * <pre>{@code
 * carts.with(CallOptions.defaults().withKey(cartId).withTimeout(Duration.ofSeconds(1))).request(item)
 * }</pre>
 */
public final class CallOptions {

    /** The timeout of a request whose options set none. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private static final CallOptions DEFAULTS = new CallOptions(null, null, null, Headers.EMPTY);

    private final @Nullable Duration timeout;
    private final @Nullable String key;
    private final @Nullable MemberId member;
    private final Headers headers;

    private CallOptions(@Nullable Duration timeout, @Nullable String key, @Nullable MemberId member, Headers headers) {
        this.headers = headers;
        this.timeout = timeout;
        this.key = key;
        this.member = member;
    }

    /** {@return options that set nothing: calls go to the least busy responder, with the default timeout} */
    public static CallOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy with a timeout for the whole call, including all replies of a stream.
     *
     * @param timeout at least 1 ms
     * @return the modified copy
     * @throws IllegalArgumentException if the timeout is shorter
     */
    public CallOptions withTimeout(Duration timeout) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException("timeout must be at least 1 ms, but was " + timeout);
        }
        return new CallOptions(timeout, key, member, headers);
    }

    /**
     * Returns a copy that sends calls to the {@linkplain RequestService#owner owner} of a key, instead of a named member.
     *
     * @param key the key
     * @return the modified copy
     */
    public CallOptions withKey(String key) {
        return new CallOptions(
                timeout, Objects.requireNonNull(key, "The key of a call must not be null"), null, headers);
    }

    /**
     * Returns a copy that sends calls to one member, instead of the owner of a key. They fail with
     * {@link NoResponderException} if that member is not a responder.
     *
     * @param member the member's id
     * @return the modified copy
     */
    public CallOptions withMember(MemberId member) {
        return new CallOptions(
                timeout, null, Objects.requireNonNull(member, "The member of a call must not be null"), headers);
    }

    /**
     * Returns a copy that sends calls to one member, like {@link #withMember(MemberId)}.
     *
     * @param member the member
     * @return the modified copy
     */
    public CallOptions withMember(Member member) {
        return withMember(member.id());
    }

    /**
     * Returns a copy with headers added, which replace those of the same name.
     *
     * @param headers the headers, which the handler reads with {@link Request#headers()}
     * @return the modified copy
     * @throws IllegalArgumentException if all headers together exceed {@link Headers#MAX_BYTES}
     */
    public CallOptions withHeaders(Headers headers) {
        return new CallOptions(timeout, key, member, this.headers.with(headers));
    }

    /**
     * Returns a copy that takes its timeout and its destination from other options, unless these options set them.
     * Headers are merged.
     *
     * @param fallback the other options
     * @return the combined options
     */
    public CallOptions orElse(CallOptions fallback) {
        CallOptions destination = key == null && member == null ? fallback : this;
        return new CallOptions(
                timeout == null ? fallback.timeout : timeout,
                destination.key,
                destination.member,
                fallback.headers.with(headers));
    }

    /** {@return the timeout, or null if it is not set} */
    public @Nullable Duration timeout() {
        return timeout;
    }

    /** {@return the key whose owner receives the calls, or null} */
    public @Nullable String key() {
        return key;
    }

    /** {@return the member that receives the calls, or null} */
    public @Nullable MemberId member() {
        return member;
    }

    /** {@return the headers of each call} */
    public Headers headers() {
        return headers;
    }

    @Override
    public String toString() {
        return "CallOptions[timeout=" + timeout + ", key=" + key + ", member=" + member
                + (headers.isEmpty() ? "" : ", " + headers) + "]";
    }
}
