package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** Members that come, write, go and are cut off, and forget each other by the rules of {@link OriginPruner}. */
final class ForgettingWorld {

    final SplittableRandom random;
    final boolean hasTwins;
    final List<ForgettingReplica> members = new ArrayList<>();
    final Map<Dot, ForgettingReplica.Op> made = new HashMap<>();
    long now = 1L << 41;
    long values;
    int starts;
    int forgotten;
    int renamed;
    int rewritten;
    int mostNamed;
    private final long seed;
    private final int most;

    ForgettingWorld(long seed, int most, boolean hasTwins) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.most = most;
        this.hasTwins = hasTwins;
    }

    /** A member of an id and epoch of any kind; it is told by every peer what the store holds. */
    ForgettingReplica start(int side) {
        starts++;
        Origin origin =
                switch (random.nextInt(hasTwins ? 16 : 14) + (hasTwins ? 0 : 2)) {
                    case 0 ->
                        new Origin(
                                new MemberId(random.nextLong(), starts), 1 + random.nextInt(50)); // counted by its user
                    case 1 -> new Origin(new MemberId(0, 100 + starts % 10), starts); // the same id at many starts
                    case 2 ->
                        new Origin(
                                new MemberId(random.nextLong(), starts),
                                now - random.nextInt(10_000_000)); // a slow clock
                    default -> new Origin(new MemberId(random.nextLong(), starts), now);
                };
        ForgettingReplica member = new ForgettingReplica(this, origin, side);
        members.add(member);
        if (random.nextInt(10) == 0) {
            member.put((hasTwins ? "k" : "early") + random.nextInt(12), 1); // before it hears of anybody
        }
        peersOf(member).forEach(member::pull);
        return member;
    }

    /** A member stops. Nearly always another has what it held. */
    void stop(ForgettingReplica member) {
        members.remove(member);
        if (random.nextInt(10) > 0) {
            peersOf(member).stream().limit(1).forEach(peer -> peer.pull(member));
        }
    }

    List<ForgettingReplica> peersOf(ForgettingReplica member) {
        return members.stream()
                .filter(peer -> peer != member && peer.side == member.side)
                .toList();
    }

    boolean isWhole() {
        return members.stream().allMatch(member -> member.side == 0);
    }

    /** The longest-lived member of side 0 decides. */
    void forget() {
        ForgettingReplica decider =
                members.stream().filter(member -> member.side == 0).findFirst().orElseThrow();
        List<ForgettingReplica> others = peersOf(decider);
        DotSet context = decider.map.context();
        mostNamed = Math.max(mostNamed, context.origins());
        Set<Origin> present = others.stream().map(member -> member.self).collect(Collectors.toSet());
        present.add(decider.self);
        Set<Origin> lost = members.stream()
                .filter(member -> member.side != 0)
                .map(member -> member.self)
                .collect(Collectors.toSet());
        int before = context.origins();
        OriginPruner forgetting = new OriginPruner(new OriginPruner.Limits(most, most / 2));
        for (int i = 0; i <= others.size(); i++) {
            Origin asked = forgetting.advance(
                    context,
                    present,
                    random.nextBoolean() ? lost : Set.of(),
                    others.stream().map(member -> member.self).toList());
            others.stream()
                    .filter(member -> member.self.equals(asked))
                    .forEach(member -> forgetting.heard(
                            asked, context, DotSet.of(member.map.context().toContext())));
        }
        forgotten += Math.max(0, before - context.origins());
    }

    /** Everybody hears of everybody until nothing is left to say, which must come soon, and agrees. */
    void settle() {
        members.forEach(member -> member.side = 0);
        for (int round = 0; round < 5; round++) {
            members.forEach(member -> peersOf(member).forEach(member::pull));
        }
        for (ForgettingReplica member : members) {
            for (ForgettingReplica peer : peersOf(member)) {
                DotSet here = member.map.context();
                DotSet there = peer.map.context();
                assertThat(here.past(there)).as(toString()).isEqualTo(DotSet.Past.SHARED);
                assertThat(here.minus(there)).as(toString()).isEmpty();
                assertThat(member.values()).as(toString()).isEqualTo(peer.values());
            }
        }
    }

    @Override
    public String toString() {
        return "seed " + seed;
    }
}
