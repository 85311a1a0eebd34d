package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.MAX_PAYLOAD;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallCommand.Emit;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Execute;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs a {@link CallCore} that has joined a full mesh, in virtual time, and records its effects. */
final class CoreDriver extends FakeCluster {

    static final int TICK_MILLIS = 50;

    final Member self;
    final List<Effect.Rejected> rejections = new ArrayList<>();

    final List<Origin> wantedLinks = new ArrayList<>();

    /** The messages that were sent on the critical lane. */
    final List<CallMessage> urgent = new ArrayList<>();

    /** The marks that the last session had at its end. */
    Set<Long> lastMarks = Set.of();

    boolean peersHaveLeft;
    boolean isPartial;
    boolean hasUnstoredData;

    private final CallCore core;
    private final Map<Origin, List<CallSegment>> segments = new HashMap<>();
    private final List<CallEvent> events = new ArrayList<>();

    /** The origin of the monotonic clock is arbitrary, so it overflows during most tests. */
    private long now = Long.MAX_VALUE - SECOND / 2;

    CoreDriver(int number) {
        self = member(number);
        present.put(self.origin(), self);
        core = new CallCore(self, MAX_PAYLOAD, this, new Random(number), this::record);
        core.setLastCopyTimeout(GrapevineBuilder.DEFAULT_LAST_COPY_TIMEOUT.toNanos());
        lifecycle.enter(Phase.JOINED);
    }

    void leave() {
        if (lifecycle.enter(Phase.LEAVING)) {
            step(CallCore::leave);
        }
    }

    @Override
    public @Nullable MemberStatus status(Origin member) {
        return peersHaveLeft ? MemberStatus.LEFT : super.status(member);
    }

    private void record(Effect effect) {
        if (effect instanceof Effect.Send send) {
            if (send.lane() == Lane.CRITICAL) {
                urgent.addAll(((CallSegment) send.frame()).messages());
            }
            segments.computeIfAbsent(send.to(), to -> new ArrayList<>()).add((CallSegment) send.frame());
        } else if (effect instanceof Effect.Calls calls) {
            events.addAll(calls.events());
            for (CallEvent event : calls.events()) {
                lastMarks = event instanceof CallEvent.SessionEnded ended ? ended.marks() : lastMarks;
            }
        } else if (effect instanceof Effect.LinkDemanded wanted) {
            wantedLinks.add(wanted.peer());
        } else {
            rejections.add((Effect.Rejected) effect);
        }
    }

    void step(Consumer<CallCore> input) {
        core.begin(new Time(now, 0));
        input.accept(core);
        core.settle();
    }

    void apply(CallCommand... commands) {
        step(calls -> calls.apply(List.of(commands)));
    }

    void linkUp(Member peer) {
        present.put(peer.origin(), peer);
        link(peer);
        step(calls -> calls.linkUp(peer));
    }

    void linkDown(Member peer) {
        table.unlink(peer.origin());
        step(calls -> calls.linkDown(peer.origin()));
    }

    void remove(Member peer) {
        linkDown(peer);
        present.remove(peer.origin());
        step(calls -> calls.memberGone(peer.origin()));
    }

    void receive(Member peer, CallSegment segment) {
        step(calls -> calls.receive(peer.origin(), segment));
    }

    /** Ticks only while the core asks for it, so that a forgotten timer shows. */
    void advance(int millis) {
        for (int passed = 0; passed < millis; passed += TICK_MILLIS) {
            now += TICK_MILLIS * 1_000_000L;
            core.begin(new Time(now, 0)); // a member without steps is paused
            if (core.untilTick() == 0) {
                step(CallCore::tick);
            }
        }
    }

    boolean isAtRest() {
        return core.untilTick() == Long.MAX_VALUE;
    }

    List<CallSegment> takeSegments(Member peer) {
        List<CallSegment> taken = segments.remove(peer.origin());
        return taken == null ? List.of() : taken;
    }

    /** Returns the events since the last time, except the changes of responders. */
    List<CallEvent> takeEvents() {
        events.removeIf(CallEvent.RespondersChanged.class::isInstance);
        events.removeIf(CallEvent.SessionEnded.class::isInstance);
        List<CallEvent> taken = List.copyOf(events);
        events.clear();
        return taken;
    }

    /** Returns the only event since the last time, which must start a handler. */
    Execute takeExecute() {
        List<CallEvent> taken = takeEvents();
        assertThat(taken).singleElement().isInstanceOf(Execute.class);
        return (Execute) taken.get(0);
    }

    void finish(Execute execute, Status status) {
        apply(new Emit(execute.execution(), status, Bytes.EMPTY));
    }

    @Override
    public boolean isPartial() {
        return isPartial;
    }

    @Override
    public boolean hasUnstoredData() {
        return hasUnstoredData;
    }
}
