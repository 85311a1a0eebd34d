package dev.grapevine.request;

import dev.grapevine.membership.Member;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A named request/reply endpoint. Any member can serve it, and any member can call it.
 *
 * <pre>{@code
 * RequestService<String, String> greeter = grapevine.service("greeter", Codecs.utf8(), Codecs.utf8());
 * greeter.serve(request -> Mono.just("Hello, " + request.value())).block();
 * String reply = greeter.request("world").block();
 * }</pre>
 *
 * <p>A request runs at most once. It ends with a reply or with a {@link RequestException}, whose subtype tells whether
 * a handler ran. Every subscription makes a new call, and cancelling it cancels the handler. A call made before the
 * node is bound waits, and its timeout starts at the bind. A call made after the node has stopped, or beyond 65,536
 * calls or 64 MiB in flight, fails with {@link IllegalStateException}.
 *
 * <p>All methods are thread-safe and non-blocking.
 *
 * <p>In partial-view mode, a call that finds no responder asks its neighbours for up to 3 s. {@code requestAll} and
 * keys may miss a responder in its first seconds.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <Q> the request type
 * @param <R> the reply type
 */
public interface RequestService<Q, R> {

    /** The number of requests, including open streams, that {@link #serve(Function)} handles at the same time. */
    int DEFAULT_CONCURRENCY = 1_024;

    /** {@return the name of the service} */
    String name();

    /**
     * Makes this member a responder that handles up to {@value #DEFAULT_CONCURRENCY} requests at the same time.
     *
     * @param handler the handler, as for {@link #serve(int, Function)}
     * @return the registration, as for {@link #serve(int, Function)}
     */
    default Mono<Serving> serve(Function<? super Request<Q>, ? extends Publisher<? extends R>> handler) {
        return serve(DEFAULT_CONCURRENCY, handler);
    }

    /**
     * Makes this member a responder, from the subscription until it is drained or the node leaves.
     *
     * <p>Waiting requests start in the order of arrival. After 50 ms, those without a key or member move to a responder
     * with spare capacity. Once waiting requests are cancelled or time out, the newest start first, because their
     * callers still wait. A caller's requests also wait while 8 MiB of replies to it are unsent.
     *
     * <p>A cancelled handler counts towards the concurrency until it releases its thread. A node can have 4,096
     * handlers, which can block 8,192 threads in total.
     *
     * @param concurrency the number of requests to handle at the same time, 1 to {@value Serving#MAX_CONCURRENCY};
     *     further requests wait
     * @param handler returns the replies to a request. It is called on a handler thread, which it may block (up to
     *     1,024 at a time); the thread is interrupted 10 s after the call was {@linkplain Request#isCancelled cancelled}
     * @return a {@code Mono} that emits the registration once the other members know of it, or immediately if the node
     *     has not joined yet. It fails with {@link IllegalStateException} if this node already serves the service or is
     *     stopping
     * @throws IllegalArgumentException if the concurrency is out of range
     */
    Mono<Serving> serve(int concurrency, Function<? super Request<Q>, ? extends Publisher<? extends R>> handler);

    /**
     * Sends a request to one responder: by default the least busy one, which may be this member.
     *
     * <p>The least busy responder has the fewest open calls from this member, relative to its concurrency. Recent
     * failures count as open calls, so a responder that fails fast does not attract the load.
     *
     * <p>If no member serves the name, the call fails immediately. Only a node that has just started first waits for
     * its peers. A stopping node accepts calls only while its handlers and subscribers are finishing their work.
     *
     * @param value the request
     * @return a {@code Mono} that emits the handler's first reply, completes empty if there is none, or fails with a
     *     {@link RequestException}. The default timeout is 10 s
     */
    Mono<R> request(Q value);

    /**
     * Sends a request to one responder and streams its replies. The first demand starts the call, and demand and
     * cancellation reach the handler.
     *
     * <p>A stream prefetches 16 replies at first, and later up to 1,024 replies or about 4 MiB.
     *
     * @param value the request
     * @return the replies in order, possibly ending with a {@link RequestException}. Unless a
     *     {@linkplain CallOptions#withTimeout timeout} is set, the handler must start within 10 s and may then run
     *     indefinitely
     */
    Flux<R> stream(Q value);

    /**
     * Sends a request to every current responder, regardless of a key or member in the options.
     *
     * @param value the request
     * @return one answer per responder in the order of arrival. It completes when all have answered or timed out, and
     *     is empty if there is no responder. A member that stops serving before it handles the request is left out
     */
    Flux<Answer<R>> requestAll(Q value);

    /**
     * Returns a view of this service whose calls use the given options.
     *
     * @param options the options; what they leave unset is inherited from this view
     * @return the view
     */
    RequestService<Q, R> with(CallOptions options);

    /** {@return the members that are known to serve this service, sorted by member id} */
    List<Member> responders();

    /**
     * Returns the responder that receives the {@linkplain CallOptions#withKey requests for a key}.
     *
     * <p>Ownership is affinity and not a lock: members may disagree while responders come and go, and each side of a
     * partition has its own owner.
     *
     * @param key the key
     * @return the owner among {@link #responders()}, or empty if there are none
     */
    Optional<Member> owner(String key);
}
