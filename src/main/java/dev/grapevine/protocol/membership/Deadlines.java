package dev.grapevine.protocol.membership;

import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;

/** Puts off what this member waits for by as long as it was not there itself to hear anybody. */
final class Deadlines {

    private final LocalPauseDetector pauseDetector;
    private final LocalMember self;
    private final Prober prober;
    private final SuspicionTracker suspicions;
    private final boolean canBePutOff;

    Deadlines(
            LocalPauseDetector pauseDetector,
            LocalMember self,
            Prober prober,
            SuspicionTracker suspicions,
            boolean canBePutOff) {
        this.pauseDetector = pauseDetector;
        this.self = self;
        this.prober = prober;
        this.suspicions = suspicions;
        this.canBePutOff = canBePutOff;
    }

    /** Starts a step. Checks for a local pause first, because any input may be the first after one, not only a tick. */
    Step begin(Time now, Effects out) {
        Step step = Step.at(now, out);
        putOff(pauseDetector.awake(step.now()), step);
        return step;
    }

    /** A frame came in: if none did for long, that was a pause too. */
    void heard(Step step) {
        putOff(pauseDetector.heard(step.now()), step);
    }

    private void putOff(long gap, Step step) {
        if (gap > 0 && self.hasJoined() && canBePutOff) {
            step.note(ProtocolEvent.OWN_PAUSE_NOTICED);
            prober.shift(gap, step.now());
            suspicions.shift(gap, step.now());
        }
    }
}
