package dev.grapevine.spring.support;

import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Tells long-lived connections when their HTTP session ends. The bean exists only with shared sessions. */
@NullMarked
public interface SessionWatcher {

    /**
     * Returns a {@code Mono} that completes at a session's logout, deletion or expiry on any member, including one since
     * the request loaded the session. An id change does not count. Watching neither writes a session nor keeps it alive.
     *
     * @param session {@code getAttribute} of the request's {@code HttpSession} or {@code WebSession}
     */
    Mono<Void> whenEnded(Function<String, @Nullable Object> session);
}
