package dev.grapevine.runtime.cluster;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.ConflatedState;
import dev.grapevine.runtime.support.ConflatedState.Change;
import dev.grapevine.runtime.support.LatestValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** The membership as users see it. Updated on the event loop; read and subscribed to from any thread. */
public final class MembershipView {

    private @Nullable PeerView peers;

    /** A member with its status. */
    private record MemberState(Member member, MemberStatus status) {}

    private final ConflatedState<MemberId, MemberState> members = new ConflatedState<>();

    /**
     * The present members in the order of their origins, replaced once per step so that no reader sees half of a step.
     */
    private final LatestValue<List<Member>> view = new LatestValue<>(List.of());

    /** Applies the changes of one step and returns the events that a subscriber without conflation would see. */
    public List<MembershipEvent> changed(List<Effect.MemberChanged> changes) {
        List<MembershipEvent> events = new ArrayList<>(changes.size());
        List<Change<MemberId, MemberState>> made = new ArrayList<>(changes.size());
        Map<MemberId, @Nullable MemberState> within = new HashMap<>();
        boolean looksDifferent = false;
        for (Effect.MemberChanged changed : changes) {
            MemberId id = changed.member().id();
            MemberState now = new MemberState(changed.member(), changed.status());
            MemberState before = within.getOrDefault(id, members.get(id));
            boolean gone = !now.status().isPresent();
            // The late death of an earlier epoch says nothing about the current one.
            if (!gone || isSameEpoch(before, now)) {
                within.put(id, gone ? null : now);
                made.add(new Change<>(id, now, gone));
                add(type(before, now, gone), now, events);
                looksDifferent |= gone || before == null || !before.member().equals(now.member());
            }
        }
        // The list is updated before any event is emitted, so that a subscriber finds the event reflected in it.
        members.changeAll(made, looksDifferent ? this::publishList : () -> {});
        return events;
    }

    private static void add(MembershipEvent.@Nullable Type type, MemberState now, List<MembershipEvent> events) {
        if (type != null) {
            events.add(new MembershipEvent(type, now.member()));
        }
    }

    private static boolean isSameEpoch(@Nullable MemberState before, MemberState now) {
        return before != null && before.member().origin().equals(now.member().origin());
    }

    private void publishList() {
        view.set(members.states().values().stream().map(MemberState::member).toList());
    }

    public List<Member> members() {
        return view.get();
    }

    /** Returns the number of members that are present and not suspected. */
    public int answering() {
        return (int) members.states().values().stream()
                .filter(state -> state.status() == MemberStatus.ALIVE)
                .count();
    }

    public Flux<List<Member>> views(Scheduler delivery) {
        return view.changes(delivery);
    }

    public Flux<MembershipEvent> events(Scheduler delivery) {
        return Flux.defer(() -> {
            Map<MemberId, MemberState> seen = new HashMap<>();
            return members.changes(delivery).handle((change, sink) -> {
                MemberState now = change.state();
                MemberState before = change.removed() ? seen.remove(change.key()) : seen.put(change.key(), now);
                MembershipEvent.Type type = type(before, now, change.removed());
                if (type != null) {
                    sink.next(new MembershipEvent(type, now.member()));
                }
            });
        });
    }

    /** Returns the event between the state that a subscriber saw last and the current one, or null if there is none. */
    private static MembershipEvent.@Nullable Type type(@Nullable MemberState before, MemberState now, boolean gone) {
        if (gone) {
            // The member joined and left while the subscriber was busy, or left before it subscribed.
            return before == null
                    ? null
                    : now.status() == MemberStatus.LEFT ? MembershipEvent.Type.LEFT : MembershipEvent.Type.DIED;
        }
        if (before == null) {
            return MembershipEvent.Type.JOINED;
        }
        if (isSameEpoch(before, now) && before.status() != now.status()) {
            return statusEvent(now);
        }
        return before.equals(now) ? null : MembershipEvent.Type.UPDATED;
    }

    /** A status change takes precedence over a metadata change, because its event carries the metadata too. */
    private static MembershipEvent.Type statusEvent(MemberState now) {
        return now.status() == MemberStatus.SUSPECT ? MembershipEvent.Type.SUSPECTED : MembershipEvent.Type.RECOVERED;
    }

    public void complete() {
        members.complete();
        view.complete();
    }

    public void setPeers(PeerView source) {
        peers = source;
    }

    /** Returns whether a member has announced its leave. Runs on the event loop. */
    public boolean hasLeft(Origin member) {
        return peers != null && peers.hasLeft(member);
    }

    /** Returns whether a member has left but is still connected, so that it can still write. Runs on the event loop. */
    public boolean hasDrainingPeer() {
        return peers != null && peers.reachable().stream().anyMatch(peers::hasLeft);
    }
}
