package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import org.jspecify.annotations.Nullable;

/**
 * An index of the present members by address. It is a linear-probing hash table over the members themselves, which
 * costs two references per member. It is never iterated, so hash order cannot affect behaviour.
 */
final class AddressIndex {

    private @Nullable Member[] slots = new @Nullable Member[32];
    private int size;

    @Nullable Member get(Address address) {
        return slots[slotOf(address)];
    }

    /** Adds the member, replacing any other at its address. */
    void put(Member member) {
        int slot = slotOf(member.address());
        if (slots[slot] == null && ++size > slots.length / 2) {
            grow();
            slot = slotOf(member.address());
        }
        slots[slot] = member;
    }

    /** Removes the entry at the member's address if it has the same origin. */
    void remove(Member member) {
        int slot = slotOf(member.address());
        Member held = slots[slot];
        if (held == null || !held.origin().equals(member.origin())) {
            return;
        }
        size--;
        slots[slot] = null;
        // Reinsert the rest of the probe sequence, which the emptied slot would otherwise make unreachable.
        for (int next = after(slot); slots[next] != null; next = after(next)) {
            Member moved = slots[next];
            slots[next] = null;
            if (moved != null) {
                slots[slotOf(moved.address())] = moved;
            }
        }
    }

    private void grow() {
        @Nullable Member[] old = slots;
        slots = new @Nullable Member[old.length * 2];
        for (Member member : old) {
            if (member != null) {
                slots[slotOf(member.address())] = member;
            }
        }
    }

    /** Returns the slot that holds the address, or the free slot where it belongs. */
    private int slotOf(Address address) {
        int slot = mixed(address.hashCode()) & (slots.length - 1);
        for (Member held = slots[slot]; held != null && !held.address().equals(address); held = slots[slot]) {
            slot = after(slot);
        }
        return slot;
    }

    private int after(int slot) {
        return (slot + 1) & (slots.length - 1);
    }

    /** Spreads the hash, so that consecutive ports do not fill consecutive slots. */
    private static int mixed(int hash) {
        int product = hash * 0x9e3779b9;
        return product ^ (product >>> 15);
    }
}
