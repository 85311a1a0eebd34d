package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Anti-entropy cores on a lossy network in virtual time. Links come and go as the test says. */
final class CoreNetwork {

    static final String STORE = "s";
    private static final long MILLI = 1_000_000;
    private static final long TICK = 50;

    double loss;

    /** By the clock if it is 0. */
    long epochOfNextStart;

    /** Receives each member's journal. */
    BiConsumer<Integer, Effect.Journaled> journals = (at, changes) -> {};

    /** Receives each member's effects. */
    BiConsumer<Integer, Effect> observer = (at, effect) -> {};

    /** How far each member's wall clock is ahead. */
    final long[] skewMillis;

    double duplication;
    long maxLatencyMillis = 20;

    private final SplittableRandom random;
    private final AntiEntropySettings settings;
    private final OriginPruner.Limits named;
    private final List<Member> members = new ArrayList<>();
    private final boolean[][] linked;
    private final Map<Origin, FakeCluster> clusters = new TreeMap<>();
    private final PriorityQueue<Arrival> inFlight =
            new PriorityQueue<>(Comparator.comparingLong(Arrival::at).thenComparingLong(Arrival::order));
    private final Map<RejectReason, Integer> rejections = new EnumMap<>(RejectReason.class);
    private final Map<ProtocolEvent, Integer> notes = new EnumMap<>(ProtocolEvent.class);
    private long millis = 1000;
    private long order;
    long operationsSent;
    long framesSent;
    long uncompressedDigests;
    long transfers;
    long changesThatChangedNothing;

    private static final class Member {
        private Origin origin;
        private StoreStack core;
        private final Map<Bytes, Bytes> shown = new TreeMap<>();

        Member(Origin origin, StoreStack core) {
            this.origin = origin;
            this.core = core;
        }
    }

    private record Arrival(long at, long order, int to, Origin toLife, Origin from, AntiEntropyFrame frame) {}

    CoreNetwork(int size, AntiEntropySettings settings, SplittableRandom random) {
        this(size, settings, OriginPruner.Limits.DEFAULT, random);
    }

    /** A network whose stores name few origins. */
    CoreNetwork(int size, AntiEntropySettings settings, OriginPruner.Limits named, SplittableRandom random) {
        this.named = named;
        this.random = random;
        this.settings = settings;
        this.skewMillis = new long[size];
        this.linked = new boolean[size][size];
        for (int i = 0; i < size; i++) {
            Origin origin = new Origin(new MemberId(0, i + 1), time().wallMillis());
            members.add(new Member(origin, core(origin)));
            members.get(i).core.stores.open(STORE, time(), effects(i)::add);
        }
    }

    void stopWriting(int at) {
        clusters.get(members.get(at).origin).lifecycle.enter(Phase.HANDING_OVER);
        step(at, (core, now, out) -> core.stores.stopWriting(now, out));
    }

    private StoreStack core(Origin origin) {
        return new StoreStack(
                origin,
                clusters.compute(origin, (same, previous) -> new FakeCluster()),
                settings,
                named,
                random.split(),
                time((int) origin.id().low() - 1));
    }

    private Time time() {
        return new Time(millis * MILLI, 1_700_000_000_000L + millis);
    }

    private Time time(int at) {
        return new Time(millis * MILLI, time().wallMillis() + skewMillis[at]);
    }

    int size() {
        return members.size();
    }

    void link(int a, int b) {
        if (a != b && !linked[a][b]) {
            linked[a][b] = true;
            linked[b][a] = true;
            changed(a, b, MemberStatus.ALIVE);
            clusters.get(members.get(a).origin).link(members.get(b).origin);
            step(a, out -> members.get(a).core.linkUp(members.get(b).origin, time(), out::add));
            clusters.get(members.get(b).origin).link(members.get(a).origin);
            step(b, out -> members.get(b).core.linkUp(members.get(a).origin, time(), out::add));
        }
    }

    void cut(int a, int b) {
        if (linked[a][b]) {
            linked[a][b] = false;
            linked[b][a] = false;
            changed(a, b, MemberStatus.DEAD);
            clusters.get(members.get(a).origin).table.unlink(members.get(b).origin);
            step(a, out -> members.get(a).core.linkDown(members.get(b).origin, time(), out::add));
            clusters.get(members.get(b).origin).table.unlink(members.get(a).origin);
            step(b, out -> members.get(b).core.linkDown(members.get(a).origin, time(), out::add));
        }
    }

    /** Membership follows the links at once. */
    private void changed(int a, int b, MemberStatus status) {
        members.get(a).core.memberChanged(members.get(b).origin, status, time());
        members.get(b).core.memberChanged(members.get(a).origin, status, time());
    }

    void linkAll() {
        for (int a = 0; a < size(); a++) {
            for (int b = a + 1; b < size(); b++) {
                link(a, b);
            }
        }
    }

    /** A member loses all it has and comes back as another origin, linked to nobody. */
    void restart(int at) {
        restart(at, members.get(at).origin.id());
    }

    /** Like {@link #restart(int)}, under a new id. */
    void replace(int at) {
        restart(at, new MemberId(members.get(at).origin.id().high() + 1, at + 1));
    }

    private void restart(int at, MemberId id) {
        for (int other = 0; other < size(); other++) {
            cut(at, other);
        }
        Member member = members.get(at);
        members.forEach(other -> other.core.memberChanged(member.origin, MemberStatus.LEFT, time()));
        member.origin = new Origin(id, epochOfNextStart > 0 ? epochOfNextStart : time().wallMillis());
        member.core = core(member.origin);
        member.shown.clear();
        step(at, out -> member.core.stores.open(STORE, time(), out::add));
    }

    void write(int at, String key, @Nullable String value) {
        write(at, STORE, key, value);
    }

    void write(int at, String store, String key, @Nullable String value) {
        step(at, out -> members.get(at)
                .core
                .write(store, Bytes.utf8(key), value == null ? null : Bytes.utf8(value), time(at), out::add));
    }

    void run(long forMillis) {
        long end = millis + forMillis;
        while (millis < end) {
            millis++;
            while (!inFlight.isEmpty() && inFlight.element().at <= millis) {
                arrive(inFlight.remove());
            }
            for (int i = 0; i < size(); i++) {
                if ((millis + 7L * i) % TICK == 0) {
                    int at = i;
                    Member member = members.get(i);
                    step(i, out -> member.core.tick(time(at), out::add));
                    step(i, out -> member.core.pruneOrigins(present(at), time(), out::add));
                }
            }
        }
    }

    private Set<Origin> present(int at) {
        return IntStream.range(0, size())
                .filter(other -> other == at || linked[at][other])
                .mapToObj(other -> members.get(other).origin)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void arrive(Arrival arrival) {
        Member to = members.get(arrival.to);
        if (to.origin.equals(arrival.toLife)) {
            step(arrival.to, out -> receive(arrival.to, arrival.from, arrival.frame, out));
        }
    }

    private void receive(int at, Origin from, AntiEntropyFrame frame, List<Effect> out) {
        if (frame instanceof ContextFrame compressed) {
            core(at).stores
                    .expander()
                    .receive(
                            from,
                            compressed,
                            (sender, restored) -> receive(at, sender, restored, out),
                            time(at),
                            out::add);
        } else {
            core(at).receive(from, frame, time(at), out::add);
        }
    }

    private interface Step {
        void run(List<Effect> out);
    }

    private void step(int at, Step step) {
        List<Effect> out = new ArrayList<>();
        step.run(out);
        members.get(at).core.registry.journal().flush(out::add);
        out.forEach(effects(at)::add);
    }

    /** Runs any other input as a step of a member. */
    void step(int at, Call call) {
        step(at, out -> call.run(core(at), time(at), out::add));
    }

    interface Call {
        void run(StoreStack core, Time now, dev.grapevine.protocol.step.Effects out);
    }

    StoreStack core(int at) {
        return members.get(at).core;
    }

    private dev.grapevine.protocol.step.Effects effects(int at) {
        return effect -> {
            observer.accept(at, effect);
            if (effect instanceof Effect.Send send) {
                send(at, send);
            } else if (effect instanceof Effect.Journaled changes) {
                journals.accept(at, changes);
            } else if (effect instanceof Effect.StoreChanged changed) {
                changed.changes().forEach(change -> show(members.get(at), change.key(), change.value()));
            } else if (effect instanceof Effect.StateMerged filled) {
                filled.entries().changesSince(filled.before()).forEachRemaining(change -> {
                    Siblings held = change.after();
                    show(
                            members.get(at),
                            change.key(),
                            held == null ? null : held.winner().value());
                });
            } else if (effect instanceof Effect.Rejected rejected) {
                rejections.merge(rejected.reason(), 1, Integer::sum);
            } else if (effect instanceof Effect.Noted noted) {
                notes.merge(noted.event(), (int) noted.count(), Integer::sum);
                transfers += noted.event() == ProtocolEvent.STATE_TRANSFERRED ? 1 : 0;
            }
        };
    }

    private void show(Member member, Bytes key, @Nullable Bytes value) {
        Bytes before = value == null ? member.shown.remove(key) : member.shown.put(key, value);
        if (value == null && before == null) {
            changesThatChangedNothing++;
        }
    }

    private void send(int from, Effect.Send send) {
        int to = (int) send.to().id().low() - 1;
        if (!linked[from][to] || !members.get(to).origin.equals(send.to())) {
            return;
        }
        AntiEntropyFrame frame =
                (AntiEntropyFrame) core(from).stores.compress(send, time(from)).frame();
        framesSent++;
        uncompressedDigests += frame instanceof StoreDigest ? 1 : 0;
        if (send.frame() instanceof Operations operations) {
            operationsSent += operations.operations().size();
        }
        int copies = random.nextDouble() < loss ? 0 : random.nextDouble() < duplication ? 2 : 1;
        for (int i = 0; i < copies; i++) {
            long at = millis + 1 + random.nextLong(maxLatencyMillis);
            inFlight.add(new Arrival(at, order++, to, send.to(), members.get(from).origin, frame));
        }
    }

    int noted(ProtocolEvent event) {
        return notes.getOrDefault(event, 0);
    }

    /** How many origins a member's store names. */
    int named(int at) {
        return members.get(at).core.named(STORE);
    }

    int rejected(RejectReason reason) {
        return rejections.getOrDefault(reason, 0);
    }

    boolean areEqual() {
        long first = members.get(0).core.digest(STORE);
        return members.stream().allMatch(member -> member.core.digest(STORE) == first);
    }

    /** Whether what the changes told is what each member holds. */
    boolean isShownAsHeld() {
        return members.stream().allMatch(member -> {
            Map<Bytes, Bytes> held = new TreeMap<>();
            member.core.registry.forEachEntry(STORE, held::put);
            return held.equals(member.shown);
        });
    }

    /** How many stores a member has open. */
    int open(int at) {
        return members.get(at).core.registry.all().size();
    }

    Map<String, String> content(int at) {
        return content(at, STORE);
    }

    Map<String, String> content(int at, String store) {
        Map<String, String> content = new TreeMap<>();
        members.get(at).core.registry.forEachEntry(store, (key, value) -> content.put(key.utf8(), value.utf8()));
        return content;
    }
}
