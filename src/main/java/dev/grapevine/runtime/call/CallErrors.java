package dev.grapevine.runtime.call;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.runtime.support.StoppedErrors;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;

/** Converts between failures of calls and the exceptions that users see. */
final class CallErrors {

    private static final int MAX_REASON_CHARS = 512;

    /** Ends a cyclic chain of causes. */
    private static final int MAX_CAUSES = 16;

    private CallErrors() {}

    /** Describes an error for another member, without its stack trace. */
    static String describe(Throwable error) {
        String type = error.getClass().getSimpleName();
        return printable(error.getMessage() == null ? type : type + ": " + error.getMessage());
    }

    /** Like {@link #describe}, followed by the root cause. */
    static String describeWithCause(Throwable error) {
        Throwable root = error;
        for (int depth = 0; depth < MAX_CAUSES && root.getCause() != null; depth++) {
            root = root.getCause();
        }
        if (error.getCause() == null) {
            return describe(error);
        }
        String outer = describe(error);
        return printable(
                outer.substring(0, Math.min(outer.length(), MAX_REASON_CHARS / 2)) + "; caused by " + describe(root));
    }

    /** Returns the error of a handler without the wrappers that Reactor and futures add. */
    static Throwable unwrap(Throwable thrown) {
        Throwable error = Exceptions.unwrap(thrown);
        boolean isWrapper = error instanceof CompletionException || error instanceof ExecutionException;
        return isWrapper && error.getCause() != null ? error.getCause() : error;
    }

    private static String printable(String text) {
        return LogSanitizer.sanitize(
                text.length() <= MAX_REASON_CHARS ? text : text.substring(0, MAX_REASON_CHARS - 3) + "...");
    }

    static CallOutcome outcome(Throwable error) {
        if (error instanceof RemoteFailureException) {
            return CallOutcome.REMOTE_FAILURE;
        }
        return error instanceof OutcomeUnknownException ? CallOutcome.UNKNOWN : CallOutcome.NO_RESPONDER;
    }

    /**
     * Returns the exception for a failed request or job.
     *
     * @param timeout the timeout in nanoseconds
     * @param addressee the member that the caller named, or null
     */
    static RuntimeException of(CallEvent.Failed failed, CallName name, long timeout, @Nullable MemberId addressee) {
        Member responder = failed.responder();
        if (responder == null) {
            return unsent(failed, name, addressee);
        }
        String call = callTo(name, responder);
        return switch (failed.cause()) {
            case HANDLER_FAILED, NOT_RETRYABLE ->
                new RemoteFailureException(
                        call + " failed", responder, printable(failed.detail().utf8()), null);
            case TIMED_OUT ->
                new OutcomeUnknownException(
                        call + " timed out after " + Duration.ofNanos(timeout).toMillis() + " ms ("
                                + (name.isQueue() ? "QueueOptions" : "CallOptions") + ".withTimeout)",
                        responder);
            case RESPONDER_LOST, DISPLACED ->
                new OutcomeUnknownException(call + " has no result: " + describeLoss(failed), responder);
            case ABANDONED ->
                new OutcomeUnknownException(call + " was cancelled there, because its handler stopped", responder);
            case STOPPED, CANCELLED ->
                new OutcomeUnknownException(call + " had not ended when this node stopped", responder);
            case OVERLOADED, NO_RESPONDER, UNREACHABLE ->
                new NoResponderException(call + " was not started, because that responder is at its concurrency limit");
        };
    }

    private static String describeLoss(CallEvent.Failed failed) {
        return failed.detail().length() == 0
                ? "that member is gone or unreachable"
                : "contact was lost after this node was paused for "
                        + failed.detail().utf8();
    }

    private static RuntimeException unsent(CallEvent.Failed failed, CallName name, @Nullable MemberId addressee) {
        CallEvent.Cause cause = failed.cause();
        if (name.isQueue()) {
            return cause == CallEvent.Cause.NO_RESPONDER
                    ? new NoResponderException("This node is stopping, and " + name + " has no worker")
                    : new IllegalStateException("The job was still waiting when this node stopped (drainTimeout)");
        } else if (cause == CallEvent.Cause.UNREACHABLE) {
            return new NoResponderException("No responder of " + name + " was reachable before the deadline"
                    + failed.detail().utf8());
        } else if (cause != CallEvent.Cause.NO_RESPONDER) {
            return StoppedErrors.create();
        } else if (failed.detail().length() > 0) {
            return new NoResponderException("No responder of " + name + " is reachable. Member "
                    + printable(failed.detail().utf8())
                    + " may be one, but this node has no direct link to it, and no relay for calls");
        }
        return new NoResponderException(
                addressee == null ? "No member serves " + name : "Member " + addressee + " does not serve " + name);
    }

    static RemoteFailureException undecodableReply(CallName name, Member responder, IllegalArgumentException error) {
        return new RemoteFailureException(
                callTo(name, responder) + " has an unreadable reply",
                responder,
                printable(String.valueOf(error.getMessage())),
                error.getCause());
    }

    private static String callTo(CallName name, Member responder) {
        return (name.isQueue() ? "A job of " : "A request to ") + name + " on "
                + LogSanitizer.sanitize(responder.name());
    }
}
