package dev.grapevine.internal;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.NullMarked;
import reactor.core.Exceptions;

/** Inspects the errors of application code. */
@NullMarked
public final class Failures {

    private Failures() {}

    /** Returns the error of a handler without the wrappers that Reactor and futures add. */
    public static Throwable unwrap(Throwable thrown) {
        Throwable error = Exceptions.unwrap(thrown);
        boolean isWrapper = error instanceof CompletionException || error instanceof ExecutionException;
        return isWrapper && error.getCause() != null ? error.getCause() : error;
    }
}
