package dev.grapevine.protocol.writes;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.EpidemicFrame.Answer;
import dev.grapevine.protocol.frame.EpidemicFrame.Name;
import dev.grapevine.protocol.frame.EpidemicFrame.Offer;
import dev.grapevine.protocol.frame.EpidemicFrame.Rumor;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdict;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdicts;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.rumor.Direction;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.rumor.StopRule.Age;
import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.protocol.rumor.Strategy.Judgement;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.writes.RumorListener.Reception;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Spreads rumors according to a {@link Strategy} (Demers et al. 1987, sections 1.3 and 1.4). In each round a member
 * contacts random peers to push its active rumors, pull theirs, or both.
 *
 * <p>A member without active rumors pushes nothing and pulls less often.
 *
 * <p>A rumor is not echoed back within the same contact. Members may use different strategies, because each message
 * states which response it expects.
 *
 * <p>{@link RumorStore} owns the active rumors and the names of past ones, within the limits of {@link RumorSettings}.
 * {@link ContactLimiter} counts the contacts, and admits four per peer and 256 in total per round. The core itself
 * holds the round and its pace. A message has at most {@link EpidemicFrame#MAX_RUMORS} rumors or 48 KiB.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A rumor is spread from the round after it was received, and counts as unknown until then, so that the outcome
 *       of a round does not depend on the order of its contacts.
 *   <li>An answer or feedback is accepted only from a peer that was asked for it in this or the previous round.
 *   <li>Invalid input from a peer never throws, but yields an {@link Effect.Rejected}.
 * </ul>
 */
public final class RumorCore {

    /** Maximum bytes of rumors per message. A larger rumor is sent alone. */
    static final int MESSAGE_BYTES = 48 * 1024;

    private final Strategy strategy;
    private final RumorSettings settings;
    private final PartnerSelector partners;
    private final RumorListener listener;
    private final RandomGenerator random;
    private final RumorStore store;
    private final ContactLimiter contacts = new ContactLimiter();
    private long round = 1;
    private long nextRound;
    private long nextPull;
    private Pace pace;

    /** Bytes sent since the last round was scheduled. */
    private long spent;

    /**
     * Creates a core without rumors. Its first round begins with the first tick.
     *
     * @param settings the strategy, limits and timing
     * @param partners selects the peers to contact
     * @param listener applies received rumors
     * @param random the source of randomness
     * @param now the current time
     */
    public RumorCore(
            RumorSettings settings,
            PartnerSelector partners,
            RumorListener listener,
            RandomGenerator random,
            Time now) {
        this.strategy = settings.strategy();
        this.settings = settings;
        this.partners = partners;
        this.listener = listener;
        this.random = random;
        this.store = new RumorStore(settings);
        this.pace = configuredPace(settings);
        this.nextRound = now.nanos();
        this.nextPull = now.nanos();
    }

    /**
     * Returns the configured gossip rate.
     *
     * @param settings the source of fanout and interval
     * @return the rate that applies until {@link #pace} is called
     */
    public static Pace configuredPace(RumorSettings settings) {
        return Pace.of(settings.fanout(), settings.interval(), MESSAGE_BYTES);
    }

    /**
     * Sets the gossip rate from the next round on.
     *
     * @param changed the fanout, interval and maximum bytes per message. Its bandwidth budget, which includes answers,
     *     is enforced by delaying rounds
     */
    public void pace(Pace changed) {
        pace = changed;
    }

    /**
     * Starts to spread, from the next round on, an operation that this member made or received directly from its
     * writer. Does nothing if the operation is already known.
     *
     * @param store the store's name
     * @param operation the operation
     * @param out receives a rejection if the operation exceeds the byte limit for all active rumors
     */
    public void begin(String store, Operation operation, Effects out) {
        Name name = new Name(store, operation.dot());
        if (!this.store.knows(name) && fits(operation, null, out)) {
            admit(name, operation, 0, out);
        }
    }

    /** Returns whether a rumor is known, either active or remembered for deduplication. */
    public boolean knows(Name name) {
        return store.knows(name);
    }

    /** Returns whether this member is still spreading a rumor. */
    public boolean spreads(Name name) {
        return store.find(name) != null;
    }

    /** Returns the number of active rumors, at most {@link RumorSettings#maxRumors()}. */
    public int spread() {
        return store.hot();
    }

    /**
     * Returns the time until the next tick is needed: the next round if rumors are active, otherwise the next idle
     * pull.
     *
     * @param now the current time
     * @return nanoseconds, or {@link Long#MAX_VALUE} if no tick is needed
     */
    public long untilTick(Time now) {
        if (store.hot() > 0) {
            return Math.max(0, nextRound - now.nanos());
        }
        return strategy.direction().pulls() ? Math.max(0, nextPull - now.nanos()) : Long.MAX_VALUE;
    }

    /** Starts the next round if it is due, after evaluating the contacts of the last one. Missed rounds are skipped. */
    public void tick(Time now, Effects out) {
        if (now.nanos() - nextRound < 0) {
            return;
        }
        nextRound = pace.next(now.nanos(), spent);
        spent = pace.owed(spent);
        int members = partners.members();
        store.coolIf(rumor -> rumor.endRound(strategy, pace.fanout(), members, round, random));
        contacts.endRound();
        round++;
        boolean asks = strategy.direction().pulls() && (store.hot() > 0 || now.nanos() - nextPull >= 0);
        if (asks) {
            nextPull = now.nanos() + settings.restInterval().toNanos();
        } else if (store.hot() == 0) {
            return;
        }
        for (Origin partner : partners.draw(pace.fanout())) {
            List<Rumor> rumors = strategy.direction().pushes() ? selectRumors(Set.of(), partner) : List.of();
            if (asks) {
                contacts.ask(partner);
            }
            if (asks || !rumors.isEmpty()) {
                send(partner, new Offer(rumors, asks, judges()), out);
            }
        }
    }

    /** Handles a frame from a peer. */
    public void receive(Origin from, EpidemicFrame frame, Time now, Effects out) {
        if (frame instanceof Offer offer) {
            offered(from, offer, now, out);
        } else if (frame instanceof Answer answer) {
            answered(from, answer, now, out);
        } else if (frame instanceof Verdicts verdicts) {
            judged(from, verdicts.verdicts(), out);
        }
    }

    private void offered(Origin from, Offer offer, Time now, Effects out) {
        if (isTooLong(offer.rumors(), from, out)) {
            return;
        }
        if (!contacts.begin(from)) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "too many gossip contacts in one round", out);
            return;
        }
        List<Verdict> verdicts = receiveRumors(offer.rumors(), from, now, out);
        List<Verdict> shown = offer.judges() ? verdicts : List.of();
        if (!offer.asks()) {
            if (!shown.isEmpty()) {
                send(from, new Verdicts(shown), out);
            }
            return;
        }
        List<Rumor> rumors =
                selectRumors(offer.rumors().stream().map(Rumor::name).collect(Collectors.toSet()), from);
        if (!rumors.isEmpty() || !shown.isEmpty()) {
            send(from, new Answer(rumors, shown, judges()), out);
        }
    }

    private void answered(Origin from, Answer answer, Time now, Effects out) {
        if (isTooLong(answer.rumors(), from, out)) {
            return;
        }
        if (!contacts.answer(from)) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "unsolicited gossip answer", out);
            return;
        }
        judged(from, answer.verdicts(), out);
        List<Verdict> verdicts = receiveRumors(answer.rumors(), from, now, out);
        if (answer.judges() && !verdicts.isEmpty()) {
            send(from, new Verdicts(verdicts), out);
        }
    }

    private boolean judges() {
        return strategy.judgement() == Judgement.FEEDBACK;
    }

    /** Selects the active rumors of earlier rounds, other than the excluded ones, and records a contact for each. */
    private List<Rumor> selectRumors(Set<Name> except, Origin to) {
        if (store.hot() == 0) {
            return List.of();
        }
        List<HotRumor> taken = store.take(
                EpidemicFrame.MAX_RUMORS,
                pace.batchBytes(),
                rumor -> rumor.heardIn < round && !except.contains(rumor.name));
        List<Rumor> told = new ArrayList<>(taken.size());
        for (HotRumor rumor : taken) {
            rumor.recordContact();
            told.add(new Rumor(rumor.name.store(), rumor.operation, Math.min(rumor.count(), EpidemicFrame.MAX_COUNT)));
        }
        if (judges()) {
            contacts.expectFeedback(to, told.size());
        }
        return told;
    }

    private List<Verdict> receiveRumors(List<Rumor> rumors, Origin from, Time now, Effects out) {
        if (rumors.isEmpty()) {
            return List.of();
        }
        List<Verdict> verdicts = new ArrayList<>(rumors.size());
        for (Rumor told : rumors) {
            Verdict verdict = receiveRumor(told, from, now, out);
            if (verdict != null) {
                verdicts.add(verdict);
            }
        }
        return verdicts;
    }

    private @Nullable Verdict receiveRumor(Rumor told, Origin from, Time now, Effects out) {
        if (told.count() < 0 || told.count() > EpidemicFrame.MAX_COUNT) {
            reject(RejectReason.INVALID_RANGE, from, "rumor count out of range: " + told.count(), out);
            return null;
        }
        Name name = told.name();
        HotRumor held = store.find(name);
        if (held != null) {
            return receiveDuplicate(held, told);
        }
        if (store.knows(name)) {
            return new Verdict(name, false, EpidemicFrame.MAX_COUNT);
        }
        return fits(told.operation(), from, out) ? receiveNew(told, from, now, out) : null;
    }

    private @Nullable Verdict receiveNew(Rumor told, Origin from, Time now, Effects out) {
        Name name = told.name();
        Reception reception = listener.heard(from, told.store(), told.operation(), now, out);
        if (reception == Reception.NEW) {
            admit(name, told.operation(), strategy.stop() instanceof Age ? told.count() : 0, out);
            return new Verdict(name, true, 0);
        }
        if (reception == Reception.KNOWN) {
            store.remember(name);
            return new Verdict(name, false, EpidemicFrame.MAX_COUNT);
        }
        return null;
    }

    private Verdict receiveDuplicate(HotRumor held, Rumor told) {
        if (strategy.stop() instanceof Age) {
            held.learnAge(told.count());
        }
        if (held.heardIn == round) {
            return new Verdict(held.name, true, 0);
        }
        int count = held.count();
        if (strategy.direction() == Direction.PUSH_PULL) {
            // Both sides of the contact would have sent it.
            held.recordContact();
            held.recordUnnecessary(told.count(), strategy.minimisation());
        }
        return new Verdict(held.name, false, count);
    }

    private boolean fits(Operation operation, @Nullable Origin from, Effects out) {
        if (store.fits(sizeOf(operation))) {
            return true;
        }
        reject(RejectReason.OVERSIZED_FRAME, from, "rumor of " + operation.size() + " bytes exceeds maxBytes", out);
        return false;
    }

    private static long sizeOf(Operation operation) {
        return (long) operation.size() + RumorSettings.OVERHEAD_BYTES;
    }

    private void admit(Name name, Operation operation, int count, Effects out) {
        int displaced = store.add(new HotRumor(name, operation, sizeOf(operation), count, round));
        if (displaced > 0) {
            out.add(new Effect.Noted(ProtocolEvent.RUMOR_DISPLACED, displaced));
        }
    }

    private void send(Origin to, EpidemicFrame frame, Effects out) {
        spent += frame.size();
        out.add(new Effect.Send(to, Lane.DATA, frame));
    }

    private void judged(Origin from, List<Verdict> verdicts, Effects out) {
        if (!contacts.judge(from, verdicts.size())) {
            reject(
                    RejectReason.TOO_MANY_REQUESTS,
                    from,
                    "feedback on " + verdicts.size() + " rumors, more than were sent to it",
                    out);
            return;
        }
        for (Verdict verdict : verdicts) {
            HotRumor rumor = store.find(verdict.name());
            if (rumor != null && verdict.count() >= 0) {
                if (verdict.useful()) {
                    rumor.recordUseful();
                } else {
                    rumor.recordUnnecessary(verdict.count(), strategy.minimisation());
                }
            } else if (rumor != null || !store.knows(verdict.name())) {
                reject(
                        RejectReason.INVALID_RANGE,
                        from,
                        "feedback on an unknown rumor or with a negative count: " + verdict,
                        out);
            }
        }
    }

    private static <T> boolean isTooLong(List<T> rumors, Origin from, Effects out) {
        if (rumors.size() <= EpidemicFrame.MAX_RUMORS) {
            return false;
        }
        reject(RejectReason.INVALID_RANGE, from, "too many rumors in one message: " + rumors.size(), out);
        return true;
    }

    private static void reject(RejectReason reason, @Nullable Origin peer, String detail, Effects out) {
        out.add(new Effect.Rejected(reason, peer, detail));
    }
}
