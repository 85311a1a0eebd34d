package dev.grapevine.spring.tracing;

class OpenTelemetryTracerTest extends TracesCrossInstances {

    OpenTelemetryTracerTest() {
        super(TracedShop.BRAVE);
    }
}
