package dev.grapevine.spring.tracing;

class BraveTracerTest extends TracesCrossInstances {

    BraveTracerTest() {
        super(TracedShop.OPEN_TELEMETRY);
    }
}
