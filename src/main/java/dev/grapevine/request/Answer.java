package dev.grapevine.request;

import dev.grapevine.membership.Member;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link RequestService#requestAll} from one responder.
 *
 * @param member the responder
 * @param value the reply, or null if the call failed or the handler completed without a value
 * @param error the failure, or null if the call succeeded
 * @param <R> the reply type
 */
public record Answer<R>(
        Member member, @Nullable R value, @Nullable RequestException error) {

    /** {@return whether the call succeeded} */
    public boolean isSuccess() {
        return error == null;
    }
}
