package dev.grapevine.micrometer;

import dev.grapevine.protocol.step.ProtocolEvent;

/** Identifies the protocol events that are probe outcomes, which have their own meter. */
final class ProbeOutcomes {

    private ProbeOutcomes() {}

    static boolean isProbe(ProtocolEvent event) {
        return event.name().startsWith("PROBE_");
    }

    static String tagValue(ProtocolEvent event) {
        return TagValues.of(event).substring("probe_".length());
    }
}
