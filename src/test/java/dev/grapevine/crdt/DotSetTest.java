package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.Dot;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class DotSetTest {

    private static final Origin A = new Origin(new MemberId(0, 1), 1);
    private static final Origin B = new Origin(new MemberId(0, 2), 1);

    private static final long TIME = 1_700_000_000_000L;
    private static final Origin OLD = new Origin(new MemberId(0, 3), TIME);
    private static final Origin IDLE = new Origin(new MemberId(0, 4), TIME + 1);
    private static final Origin NEW = new Origin(new MemberId(0, 5), TIME + 60);

    @Test
    void dotsAheadOfTheRunAreACloudUntilTheHoleIsFilled() {
        DotSet set = new DotSet();
        set.add(new Dot(A, 1));
        set.add(new Dot(A, 3));
        set.add(new Dot(A, 4));
        assertThat(set.run(A)).isEqualTo(1);
        assertThat(set.ahead()).isEqualTo(2);
        assertThat(set.toContext().cloud()).containsExactly(new DotRange(A, 3, 4));

        set.add(new Dot(A, 2));

        assertThat(set.run(A)).isEqualTo(4);
        assertThat(set.ahead()).isZero();
        assertThat(set.toContext().cloud()).isEmpty();
    }

    @Test
    void overRandomContentItBehavesAsASetOfDots() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            DotSet one = new DotSet();
            DotSet other = new DotSet();
            TreeSet<Dot> oneModel = fill(one, random);
            TreeSet<Dot> otherModel = fill(other, random);

            TreeSet<Dot> rest = new TreeSet<>();
            for (DotRange range : one.minus(other)) {
                assertThat(range.from()).isLessThanOrEqualTo(range.to());
                for (long counter = range.from(); counter <= range.to(); counter++) {
                    rest.add(new Dot(range.origin(), counter));
                }
            }
            TreeSet<Dot> expected = new TreeSet<>(oneModel);
            expected.removeAll(otherModel);
            assertThat(rest).as("seed %d", seed).isEqualTo(expected);
            assertThat(other.containsAll(one)).as("seed %d", seed).isEqualTo(expected.isEmpty());

            DotSet copy = DotSet.of(one.toContext());
            assertThat(copy.minus(one)).isEmpty();
            assertThat(one.minus(copy)).isEmpty();
            assertThat(copy.ahead()).as("seed %d", seed).isEqualTo(one.ahead());

            one.addAll(other);
            assertThat(one.containsAll(other)).isTrue();
            assertThat(one.containsAll(copy)).isTrue();
            TreeSet<Dot> union = new TreeSet<>(oneModel);
            union.addAll(otherModel);
            union.forEach(dot -> assertThat(one.contains(dot)).isTrue());
            assertThat(one.run(A) + one.run(B) + one.ahead())
                    .as("seed %d", seed)
                    .isEqualTo(union.size());
        }
    }

    @Test
    void aForgottenOriginIsNamedNoMoreAndAllItsDotsAreInTheSet() {
        DotSet set = new DotSet();
        set.add(new Dot(OLD, 1));
        set.add(new Dot(OLD, 3));
        set.add(new Dot(NEW, 1));
        set.prune(OLD);
        assertThat(set.named()).containsExactly(NEW);
        assertThat(set.ahead()).isZero();
        assertThat(set.contains(new Dot(OLD, 2))).isTrue();
        assertThat(set.contains(new Dot(NEW, 2))).isFalse();
        assertThat(set.contains(new Dot(A, 1))).as("an epoch that is no time").isFalse();
        assertThat(set.add(new Dot(OLD, 7))).isFalse();
        assertThat(DotSet.of(set.toContext()).toContext()).isEqualTo(set.toContext());
    }

    @Test
    void setsThatHaveAppliedTheSameShareTheirPastWhicheverHasForgottenMore() {
        DotSet one = new DotSet();
        one.add(new Dot(OLD, 1));
        one.add(new Dot(NEW, 1));
        DotSet other = DotSet.of(one.toContext());
        one.prune(OLD);
        assertThat(one.past(other)).isEqualTo(DotSet.Past.SHARED);
        assertThat(other.past(one)).isEqualTo(DotSet.Past.SHARED);
        assertThat(one.minus(other)).isEmpty();
        assertThat(other.minus(one)).isEmpty();

        other.add(new Dot(OLD, 2));
        assertThat(one.past(other)).isEqualTo(DotSet.Past.AHEAD);
        assertThat(other.past(one)).isEqualTo(DotSet.Past.BEHIND);
        assertThat(other.containsAll(one)).isFalse();
        assertThat(new DotSet().past(one)).isEqualTo(DotSet.Past.BEHIND);

        other.addAll(one);
        assertThat(other.toContext()).isEqualTo(one.toContext());
    }

    @Test
    void whoForgetsWithAnotherDoesNotTakeItsNewOriginsForForgottenOnes() {
        DotSet one = new DotSet();
        one.add(new Dot(NEW, 1));
        DotSet other = DotSet.of(one.toContext());
        one.add(new Dot(OLD, 1));
        one.spare(IDLE);
        one.prune(NEW);
        assertThat(other.forgetWith(one)).isTrue();
        assertThat(other.forgetWith(one)).isFalse();
        assertThat(other.hasPruned(NEW)).isTrue();
        assertThat(other.contains(new Dot(OLD, 1))).isFalse();
        assertThat(other.contains(new Dot(IDLE, 1))).isFalse();
        assertThat(one.minus(other)).containsExactly(new DotRange(OLD, 1, 1));
    }

    @Test
    void aMemberWhoseOriginIsForgottenTakesOneThatIsNot() {
        DotSet set = new DotSet();
        set.add(new Dot(new Origin(OLD.id(), TIME + 90), 1));
        set.prune(NEW);
        assertThat(set.hasPruned(OLD)).isTrue();
        assertThat(set.successor(OLD, TIME)).isEqualTo(new Origin(OLD.id(), TIME + 91));
        assertThat(set.successor(OLD, TIME + 500)).isEqualTo(new Origin(OLD.id(), TIME + 500));
    }

    private static TreeSet<Dot> fill(DotSet set, SplittableRandom random) {
        TreeSet<Dot> model = new TreeSet<>();
        int dots = random.nextInt(60);
        for (int i = 0; i < dots; i++) {
            Dot dot = new Dot(random.nextBoolean() ? A : B, 1 + random.nextInt(30));
            assertThat(set.add(dot)).isEqualTo(model.add(dot));
        }
        return model;
    }
}
