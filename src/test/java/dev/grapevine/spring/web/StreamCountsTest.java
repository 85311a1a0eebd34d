package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamCountsTest {

    private final StreamCounts counts = new StreamCounts(() -> 1);

    @Test
    void aRepeatedFailureIsThrottledButANewExceptionClassIsLogged() {
        assertThat(logged(new IllegalStateException())).hasSize(1);
        assertThat(logged(new IllegalStateException())).isEmpty();
        assertThat(logged(new NullPointerException())).hasSize(1);
    }

    private List<String> logged(RuntimeException error) {
        return LogLines.of(BrowserStreams.class.getName(), () -> counts.failed(error));
    }

    @Test
    void theWarningAboutAnUnreadableMessageDoesNotQuoteIt() {
        String log = LogLines.all(() -> counts.unreadable("cards", new NumberFormatException("4111-1111")));

        assertThat(log).contains("'cards'", "NumberFormatException").doesNotContain("4111-1111");
    }
}
