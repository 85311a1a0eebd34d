package dev.grapevine.protocol.writes;

import dev.grapevine.protocol.frame.EpidemicFrame.Name;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.rumor.StopRule;
import dev.grapevine.protocol.rumor.StopRule.Age;
import dev.grapevine.protocol.rumor.StopRule.Coin;
import dev.grapevine.protocol.rumor.StopRule.Counter;
import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.protocol.rumor.Strategy.Judgement;
import java.util.random.RandomGenerator;

/**
 * An active rumor and the outcome of its contacts in the current round. The contacts are evaluated together when the
 * round ends, so that their order does not matter (Demers et al. 1987, section 1.4, on pull).
 */
final class HotRumor {

    final Name name;
    final Operation operation;
    final long bytes;

    /** The round in which it was received. It counts as unknown until that round ends. */
    final long heardIn;

    private int count;
    private int contacts;
    private int useful;
    private int useless;

    HotRumor(Name name, Operation operation, long bytes, int count, long heardIn) {
        this.name = name;
        this.operation = operation;
        this.bytes = bytes;
        this.count = count;
        this.heardIn = heardIn;
    }

    /** Returns its age in rounds or its contact counter, depending on the stop rule. */
    int count() {
        return count;
    }

    /** Adopts the age that a peer reports, if it is greater. */
    void learnAge(int age) {
        count = Math.max(count, age);
    }

    /** Records a contact in which the rumor was sent or received, whatever the outcome. */
    void recordContact() {
        contacts++;
    }

    /** Records a contact in which the peer did not have the rumor. */
    void recordUseful() {
        useful++;
    }

    /**
     * Records a contact in which both sides had the rumor. With minimisation, it is ignored if the peer's count is
     * lower.
     */
    void recordUnnecessary(int otherCount, boolean minimisation) {
        if (!minimisation || count <= otherCount) {
            useless++;
        }
    }

    /**
     * Ends a round.
     *
     * @return whether this member stops spreading the rumor
     */
    boolean endRound(Strategy strategy, int fanout, int members, long round, RandomGenerator random) {
        boolean over = endsBy(strategy, fanout, members, random);
        contacts = 0;
        useful = 0;
        useless = 0;
        return over || round - heardIn >= StopRule.MOST_ROUNDS;
    }

    private boolean endsBy(Strategy strategy, int fanout, int members, RandomGenerator random) {
        boolean blind = strategy.judgement() == Judgement.BLIND;
        StopRule rule = strategy.stop();
        if (rule instanceof Counter counter) {
            count = blind ? counter.afterBlind(count, contacts) : counter.afterFeedback(count, useful, useless);
            return counter.isOver(count);
        }
        if (rule instanceof Coin coin) {
            return coin.falls(blind ? contacts : useless, random);
        }
        count++; // the number of the round in which it is sent next
        return rule instanceof Age age && count > age.rounds(strategy.direction(), fanout, members);
    }
}
