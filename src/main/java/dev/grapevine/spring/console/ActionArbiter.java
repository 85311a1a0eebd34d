package dev.grapevine.spring.console;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import reactor.core.publisher.Mono;

/**
 * Lets the page repeat an action after any failure, without running it twice. A status code cannot show whether an
 * action has run: a balancer or the saving of a session may fail a request afterwards.
 *
 * <p>All attempts of an action carry one key, which names a member as its arbiter. Whichever instance receives an
 * attempt claims the key there, and only the first claim succeeds. This needs no majority, so the absent members can be
 * retired without one. The key includes the arbiter's epoch, because a restart loses the claims.
 */
final class ActionArbiter {

    private static final int MAX_KEYS = 1_024;
    private static final int MAX_KEY_CHARS = 128;
    private static final CallOptions CALL = CallOptions.defaults().withTimeout(Duration.ofSeconds(2));

    private final Grapevine node;
    private final Set<String> claimed = new LinkedHashSet<>();

    ActionArbiter(Grapevine node) {
        this.node = node;
    }

    /** Returns the text that identifies one run of a member, with which a key begins. */
    static String originOf(Member member) {
        return originOf(member.origin());
    }

    static String originOf(Origin run) {
        return run.id() + "@" + run.epoch();
    }

    Mono<?> serve() {
        return service().serve(request -> Mono.just(String.valueOf(grant(request.value()))));
    }

    private RequestService<String, String> service() {
        return node.service("grapevine.console.claims", Codecs.utf8(), Codecs.utf8());
    }

    /** Emits whether this is the first claim of the key, or fails if the arbiter cannot be asked. */
    Mono<Boolean> claim(String key) {
        if (key.length() > MAX_KEY_CHARS) {
            throw new IllegalArgumentException("key must have at most " + MAX_KEY_CHARS + " characters");
        }
        return Mono.justOrEmpty(node.members().stream()
                        .filter(member -> isArbiter(member, key))
                        .findFirst())
                .flatMap(arbiter -> service().with(CALL.withMember(arbiter)).request(key))
                .map(Boolean::parseBoolean)
                .single();
    }

    private static boolean isArbiter(Member member, String key) {
        return key.startsWith(originOf(member) + "/");
    }

    private synchronized boolean grant(String key) {
        boolean isFirst = isArbiter(node.self(), key) && claimed.add(key);
        BoundedMaps.evictEldest(claimed, MAX_KEYS);
        return isFirst;
    }
}
