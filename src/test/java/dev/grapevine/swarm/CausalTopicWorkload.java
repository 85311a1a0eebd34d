package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Inbox.Receipt;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;

/** The instances hold conversations on a causal topic. No message may arrive after one that depends on it. */
@NullMarked
final class CausalTopicWorkload extends MessageWorkload {

    private static final String CHAT = "chat";

    /** How long a message waits for a missing one. */
    private static final long PATIENCE = 30_000;

    private static final class Reader {
        final Inbox inbox;
        final SimulationRandom random;

        /** All that the received messages depend on. */
        final BitSet causes = new BitSet();

        /** For each missing cause, the first message that has overtaken it. */
        final Map<Integer, Receipt> overtakers = new HashMap<>();

        /** When the first of each publisher's late messages arrived, after the patience with it had ended. */
        final Map<Instance, Long> givenUpUntil = new HashMap<>();

        Reader(Inbox inbox, SimulationRandom random) {
            this.inbox = inbox;
            this.random = random;
        }
    }

    private final Map<Instance, Reader> readers = new HashMap<>();

    /** For each message, those that its publisher had received. */
    private final List<BitSet> causes = new ArrayList<>();

    CausalTopicWorkload(SwarmRun run) {
        super(run);
    }

    @Override
    void start(Instance instance) {
        Inbox inbox = new Inbox(instance, CHAT, Inbox.Kind.LIVE, now());
        readers.put(instance, new Reader(inbox, SimulationRandom.derive(plan.seed(), "replies of " + instance)));
        subscribe(inbox, chat(instance).deliveries());
        timeline.servingSince(now()).forEach(this::talk);
    }

    /** The members meet a new one at different times, so it begins to hear each at another point of the conversation. */
    private void talk(Instance speaker) {
        SimulationRandom random = reader(speaker).random;
        Flux.range(0, random.nextBoolean() ? 1 : 6)
                .concatMap(i -> speaker.delay(random.nextLong(16L << i)))
                .filter(due -> speaker.makesCalls)
                .subscribe(due -> act(speaker, random), run::fail);
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        causes.add((BitSet) reader(instance).inbox.received.clone());
        Publication message = next(instance, CHAT, Priority.NORMAL);
        publish(chat(instance), message, payload(message.number(), random));
    }

    @Override
    void onMessage(Inbox inbox, Publication message) {
        Reader reader = reader(inbox.instance);
        verifyOrder(reader, message);
        BitSet missing = missingCauses(inbox, message);
        missing.andNot(reader.causes);
        missing.stream().forEach(cause -> reader.overtakers.put(cause, new Receipt(message, now())));
        reader.causes.or(missing);
        // Less than one reply per message on average, so that each conversation ends.
        if (!message.publisher().equals(inbox.instance)
                && inbox.instance.makesCalls
                && message.at() > now() - PROMPT
                && reader.random.nextInt(3 * plan.members()) == 0) {
            act(inbox.instance, reader.random);
        }
    }

    private void verifyOrder(Reader reader, Publication message) {
        Instance subscriber = reader.inbox.instance;
        Instance publisher = message.publisher();
        Receipt effect =
                Objects.requireNonNullElse(reader.overtakers.remove(message.number()), new Receipt(message, now()));
        boolean isInOrder = effect.message().equals(message);
        if (!isInOrder && effect.at() - effect.message().at() >= PATIENCE) {
            reader.givenUpUntil.put(publisher, now());
        }
        audit.check(
                "a message precedes those that depend on it",
                isInOrder,
                () -> subscriber + " received " + message + " at " + now() + " after " + effect,
                upTo("it was missing for 30 s", () -> effect.at() <= reader.givenUpUntil.getOrDefault(publisher, -1L)),
                upTo("its publisher was declared dead", () -> separations(
                                publisher, subscriber, message.at(), effect.at())
                        .anyMatch(outage -> outage.mayCauseRemovalBy(effect.at()))),
                upTo(
                        "it predates the subscriber's readiness",
                        // A publisher lists all dependencies for each new peer, but only for those that it links to.
                        () -> (run.hasPartialViews() ? message : effect.message()).at() < subscriber.readyAt),
                upTo(
                        "its publisher left before the two had met",
                        () -> publisher.leftAt <= effect.at() && !run.contacts.haveMet(subscriber, publisher)));
    }

    private BitSet missingCauses(Inbox inbox, Publication message) {
        BitSet missing = (BitSet) causes.get(message.number()).clone();
        missing.andNot(inbox.received);
        return missing;
    }

    /** A cause from another publisher has yet to arrive, or has been lost too recently to be given up. */
    @Override
    boolean isHeldBack(Inbox inbox, Publication message) {
        return missingCauses(inbox, message).stream()
                .mapToObj(sent::get)
                .anyMatch(cause -> !cause.publisher().equals(message.publisher())
                        && (cause.at() >= inbox.since - Timeline.TRANSFER
                                || !run.contacts.haveMet(inbox.instance, cause.publisher()))
                        && cause.publisher().exitedAt > now() - PATIENCE - Timeline.RECOVERY
                        && !inbox.hasGap(cause.source(), cause.sequence()));
    }

    private Reader reader(Instance instance) {
        return Objects.requireNonNull(readers.get(instance));
    }

    private static Topic<String> chat(Instance instance) {
        return instance.node.causalTopic(CHAT, Codecs.utf8());
    }
}
