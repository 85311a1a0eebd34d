package dev.grapevine.spring.tracing;

import org.junit.jupiter.api.Tag;

@Tag("full")
class OpenTelemetryTracerTest extends TracesCrossInstances {

    OpenTelemetryTracerTest() {
        super(TracedShop.BRAVE);
    }
}
