package dev.grapevine.spring.session;

import dev.grapevine.spring.support.OnFeatureEnabled;
import dev.grapevine.spring.support.UnquotingBindHandler;
import org.springframework.core.env.Environment;

/** Matches if sessions are turned on. A missing dependency fails the start, because sessions would stay local. */
final class OnSessionsEnabled extends OnFeatureEnabled {

    static final String PROPERTY = "grapevine.sessions.enabled";

    static boolean isOn(Environment environment) {
        return UnquotingBindHandler.bind(environment, PROPERTY, Boolean.class).orElseGet(() -> false);
    }

    OnSessionsEnabled() {
        super(
                PROPERTY,
                "org.springframework.boot:spring-boot-session",
                "org.springframework.boot.session.autoconfigure.SessionTimeout");
    }
}
