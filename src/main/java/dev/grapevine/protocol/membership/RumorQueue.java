package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of the rumors that this node still has to gossip (SWIM, section 4.1). Each is transmitted a limited
 * number of times: the least transmitted first, and among those the newest first. A rumor replaces the queued rumors
 * that it overrides. On overflow the most transmitted rumor is evicted, and {@link TableSync} repairs the loss.
 *
 * <p>Rumors with the same transmission count form a linked list, so a burst of thousands needs no sorting. The same
 * nodes form the chains of a hash table by subject. That keeps a rumor at 40 bytes, which matters at cluster startup,
 * when every node has a rumor about every member.
 */
final class RumorQueue {

    private static final int FIRST_SLOTS = 16;

    private static final class Waiting {
        final MemberRumor rumor;
        final boolean isPassive;
        int sent;

        @Nullable Waiting before;

        @Nullable Waiting after;

        /** The next entry in the same hash slot. */
        @Nullable Waiting beside;

        Waiting(MemberRumor rumor, boolean isPassive, int sent) {
            this.rumor = rumor;
            this.isPassive = isPassive;
            this.sent = sent;
        }
    }

    private final int capacity;

    /** The head of the list for each transmission count. */
    private final TreeMap<Integer, Waiting> bySent = new TreeMap<>();

    /** Indexed by the subject's hash. Never iterated, so hash order cannot affect behaviour. */
    private @Nullable Waiting[] slots = new @Nullable Waiting[FIRST_SLOTS];

    private int size;
    private int passive;

    RumorQueue(int capacity) {
        this.capacity = capacity;
    }

    boolean needsRounds() {
        return size > passive;
    }

    int size() {
        return size;
    }

    void add(MemberRumor rumor) {
        add(rumor, 0);
    }

    /** Adds a rumor that has already been transmitted {@code sent} times. */
    void add(MemberRumor rumor, int sent) {
        add(new Waiting(rumor, false, sent));
    }

    /** Adds a rumor that travels with other frames, but causes no gossip round. */
    void addPassive(MemberRumor rumor) {
        add(new Waiting(rumor, true, 0));
    }

    private void add(Waiting added) {
        MemberRumor rumor = added.rumor;
        int slot = slotOf(rumor.subject());
        for (Waiting old = slots[slot]; old != null; old = old.beside) {
            if (old.rumor.subject().equals(rumor.subject()) && displaces(rumor, old.rumor)) {
                remove(old);
            }
        }
        added.beside = slots[slot];
        slots[slot] = added;
        chain(added);
        if (size > capacity) {
            remove(lastOf(bySent.lastEntry().getValue()));
        } else if (size > slots.length) {
            resize(2 * slots.length);
        }
    }

    /** Returns whether a rumor makes an older one about the same member obsolete. */
    static boolean displaces(MemberRumor rumor, MemberRumor old) {
        return !(rumor instanceof MemberRumor.Suspect)
                || rumor.incarnation() > old.incarnation()
                || Objects.equals(accuser(rumor), accuser(old));
    }

    private static @Nullable Origin accuser(MemberRumor rumor) {
        return rumor instanceof MemberRumor.Suspect suspect ? suspect.accuser() : null;
    }

    /**
     * Takes the rumors for one frame. The first always fits, so an oversized rumor is still sent.
     *
     * @param maxTransmissions the total number of times that a rumor is sent
     * @param maxRumors the maximum number of rumors in the frame
     * @param maxBytes the maximum size of the rumors in the frame
     */
    List<MemberRumor> take(int maxTransmissions, int maxRumors, int maxBytes) {
        List<Waiting> taken = new ArrayList<>();
        int bytes = 0;
        for (Waiting waiting : bySent.values()) {
            for (Waiting next = waiting; next != null && taken.size() < maxRumors; next = next.after) {
                if (!taken.isEmpty() && bytes + next.rumor.size() > maxBytes) {
                    return count(taken, maxTransmissions);
                }
                bytes += next.rumor.size();
                taken.add(next);
            }
        }
        return count(taken, maxTransmissions);
    }

    /** Increments the transmission counts, in reverse so that the rumors keep their order. */
    private List<MemberRumor> count(List<Waiting> taken, int maxTransmissions) {
        List<MemberRumor> rumors = new ArrayList<>(taken.size());
        taken.forEach(waiting -> rumors.add(waiting.rumor));
        for (int i = taken.size() - 1; i >= 0; i--) {
            Waiting waiting = taken.get(i);
            if (waiting.sent + 1 >= maxTransmissions) {
                remove(waiting);
            } else {
                unchain(waiting);
                waiting.sent++;
                chain(waiting);
            }
        }
        if (size == 0 && slots.length > FIRST_SLOTS) {
            slots = new @Nullable Waiting[FIRST_SLOTS]; // release the capacity that a startup burst needed
        }
        return rumors;
    }

    private void remove(Waiting waiting) {
        unchain(waiting);
        int slot = slotOf(waiting.rumor.subject());
        Waiting previous = slots[slot];
        if (previous == waiting) {
            slots[slot] = waiting.beside;
            return;
        }
        while (previous != null && previous.beside != waiting) {
            previous = previous.beside;
        }
        if (previous != null) {
            previous.beside = waiting.beside;
        }
    }

    private void resize(int length) {
        @Nullable Waiting[] old = slots;
        slots = new @Nullable Waiting[length];
        for (Waiting first : old) {
            for (Waiting waiting = first; waiting != null; ) {
                Waiting next = waiting.beside;
                int slot = slotOf(waiting.rumor.subject());
                waiting.beside = slots[slot];
                slots[slot] = waiting;
                waiting = next;
            }
        }
    }

    private int slotOf(Origin subject) {
        int product = subject.hashCode() * 0x9e3779b9;
        return (product ^ (product >>> 15)) & (slots.length - 1);
    }

    private void chain(Waiting waiting) {
        size++;
        passive += waiting.isPassive ? 1 : 0;
        waiting.before = null;
        waiting.after = bySent.put(waiting.sent, waiting);
        if (waiting.after != null) {
            waiting.after.before = waiting;
        }
    }

    private void unchain(Waiting waiting) {
        size--;
        passive -= waiting.isPassive ? 1 : 0;
        Waiting before = waiting.before;
        Waiting after = waiting.after;
        if (after != null) {
            after.before = before;
        }
        if (before != null) {
            before.after = after;
        } else if (after != null) {
            bySent.put(waiting.sent, after);
        } else {
            bySent.remove(waiting.sent);
        }
    }

    private static Waiting lastOf(Waiting first) {
        Waiting last = first;
        while (last.after != null) {
            last = last.after;
        }
        return last;
    }
}
