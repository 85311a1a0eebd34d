package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.internal.UnknownNames;
import java.net.UnknownHostException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The process runs in a German locale, in which the resolver translates some of its texts. */
@NullMarked
class SystemLookupTest {

    private static final String UNKNOWN = ": Der Name oder der Dienst ist nicht bekannt";
    private static final String TEMPORARY = ": Temporärer Fehler bei der Namensauflösung";

    /** What the JDK reports for a failure that it has cached. */
    private static final String CACHED = "";

    private String reason = "";

    private final SystemLookup lookup = new SystemLookup(host -> {
        throw new UnknownHostException(host + (host.contains("..") ? UNKNOWN : reason));
    });

    @ParameterizedTest
    @CsvSource({
        UNKNOWN + ", true",
        ": Name or service not known, true",
        ": No address associated with hostname, true",
        ": Name does not resolve, true",
        TEMPORARY + ", false",
        ": Temporary failure in name resolution, false",
        ": Try again, false",
        ": System error, false"
    })
    void aFailureIsAnAnswerOnlyForAnUnknownNameAndStaysSoWhileCached(String text, boolean isAnswer) {
        assertThat(isAnswer(text)).isEqualTo(isAnswer);
        assertThat(isAnswer(CACHED)).isEqualTo(isAnswer);
    }

    @Test
    void aCachedFailureOfUnknownCauseIsNoAnswer() {
        assertThat(isAnswer(CACHED)).isFalse();
    }

    @Test
    void aCachedFailureRepeatsTheLatestCause() {
        assertThat(isAnswer(UNKNOWN)).isTrue();
        assertThat(isAnswer(TEMPORARY)).isFalse();

        assertThat(isAnswer(CACHED)).isFalse();
    }

    private boolean isAnswer(String text) {
        reason = text;
        Throwable failure = catchThrowable(() -> lookup.resolve("orders"));
        assertThat(failure).hasToString("java.net.UnknownHostException: orders" + text);
        return UnknownNames.isAnswer(failure);
    }
}
