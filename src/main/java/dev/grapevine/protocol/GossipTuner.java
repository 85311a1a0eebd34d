package dev.grapevine.protocol;

import dev.grapevine.protocol.membership.SwimCore;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.protocol.topics.DisseminationCore;
import dev.grapevine.protocol.tuning.TuningCore;
import dev.grapevine.protocol.writes.RumorCore;
import org.jspecify.annotations.Nullable;

/** Feeds measurements to the {@link TuningCore} and applies the resulting rates to the other cores. */
final class GossipTuner {

    private final TuningCore tuning;
    private final SwimCore swim;
    private final WriteSpreader spreader;
    private final DisseminationCore topics;
    private @Nullable Tuning pace;

    GossipTuner(NodeSettings settings, SwimCore swim, WriteSpreader spreader, DisseminationCore topics, Time now) {
        this.tuning = new TuningCore(
                settings.tuning(),
                RumorCore.configuredPace(settings.rumors()),
                DisseminationCore.configuredPace(settings.dissemination()),
                now);
        this.swim = swim;
        this.spreader = spreader;
        this.topics = topics;
    }

    void noted(ProtocolEvent event, long count, Time now) {
        tuning.noted(event, count);
        if (event == ProtocolEvent.PROBE_ACKED_INDIRECTLY || event == ProtocolEvent.PROBE_FAILED) {
            topics.local().lossSeen(now.nanos());
        }
    }

    void roundTrip(long nanos) {
        tuning.roundTrip(nanos);
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged decision is the same object, and equals() is slower
    void tick(int links, Time now, Effects out) {
        Tuning tuned = tuning.tick(swim.present().size(), links, swim.configuredPace(), now, out);
        if (tuned != pace) {
            pace = tuned;
            swim.pace(tuned.membership());
            spreader.pace(tuned.writes());
            topics.pace(tuned.topics());
        }
    }
}
