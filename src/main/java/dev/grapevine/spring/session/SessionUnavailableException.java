package dev.grapevine.spring.session;

import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/** Answers a request with 503. Reporting the session as absent instead would make Spring discard the cookie. */
final class SessionUnavailableException extends ResponseStatusException {

    private static final long serialVersionUID = 1;

    SessionUnavailableException(String reason) {
        super(HttpStatus.SERVICE_UNAVAILABLE, reason);
    }
}
