package dev.grapevine.spring.web;

import dev.grapevine.spring.support.SessionWatcher;
import org.jspecify.annotations.NullMarked;
import org.springframework.web.server.WebFilter;

/** Gives the tests of sessions the filter that Spring Boot installs. */
@NullMarked
public final class SessionEndFilters {

    private SessionEndFilters() {}

    public static WebFilter of(SessionWatcher sessions) {
        return new SessionEnd.Filter(sessions);
    }
}
