package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.header.Headers;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TraceHeadersTest {

    @Test
    void baggageDoesNotReplaceAHeaderOfTheApplication() {
        Headers own = Headers.of(Map.of("tenant", "acme", "traceparent", "stale", "baggage", "stale=1"));
        Map<String, String> trace =
                Map.of("tenant", "other", "region", "eu", "traceparent", "new", "baggage", "tenant=other");

        assertThat(TraceHeaders.merge(own, trace).asMap())
                .isEqualTo(Map.of("tenant", "acme", "region", "eu", "traceparent", "new", "baggage", "tenant=other"));
    }

    @Test
    void oversizedBaggageIsDroppedWithoutTheTraceState() {
        Map<String, String> trace =
                Map.of("traceparent", "new", "tracestate", "vendor=1", "baggage", "b".repeat(Headers.MAX_BYTES));

        assertThat(TraceHeaders.merge(Headers.EMPTY, trace).asMap())
                .isEqualTo(Map.of("traceparent", "new", "tracestate", "vendor=1"));
    }

    @Test
    void anOversizedTraceStateIsDroppedWithoutTheTraceParent() {
        Map<String, String> trace = Map.of("traceparent", "new", "tracestate", "s".repeat(Headers.MAX_BYTES));

        assertThat(TraceHeaders.merge(Headers.EMPTY, trace).asMap()).isEqualTo(Map.of("traceparent", "new"));
    }
}
