package dev.grapevine.micrometer;

import dev.grapevine.header.Headers;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Combines the headers that a tracer has written with those of the application. */
final class TraceHeaders {

    /** What identifies a span in the W3C and B3 formats. A receiver may prefer any of them to the one we send. */
    private static final Set<String> IDENTITY = Set.of(
            "traceparent",
            "tracestate",
            "b3",
            "X-B3-TraceId",
            "X-B3-SpanId",
            "X-B3-ParentSpanId",
            "X-B3-Sampled",
            "X-B3-Flags");

    private static final String BAGGAGE = "baggage";

    private TraceHeaders() {}

    /** Replaces forwarded trace headers, but no others: a tracer also writes baggage fields under their own names, with values that a client may have chosen. If the new ones do not fit, leaves out the baggage, then the trace state, and then all of them. */
    static Headers merge(Headers own, Map<String, String> trace) {
        if (trace.isEmpty()) {
            return own;
        }
        Headers fresh = own;
        if (!own.isEmpty()) {
            for (String name : IDENTITY) {
                fresh = fresh.without(name);
            }
            fresh = trace.containsKey(BAGGAGE) ? fresh.without(BAGGAGE) : fresh;
        }
        try {
            return Headers.of(trace).with(fresh);
        } catch (IllegalArgumentException tooLarge) {
            Map<String, String> identity = new HashMap<>(trace);
            identity.keySet().retainAll(IDENTITY);
            return withIdentity(fresh, identity);
        }
    }

    private static Headers withIdentity(Headers own, Map<String, String> identity) {
        try {
            return own.with(Headers.of(identity));
        } catch (IllegalArgumentException tooLarge) {
            // The trace state is optional, and the only field without a fixed size.
            return identity.remove("tracestate") == null ? own : withIdentity(own, identity);
        }
    }
}
