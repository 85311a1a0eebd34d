package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** An unmodifiable map view of the present members, in origin order. */
final class PresentMembers extends AbstractMap<Origin, Member> {

    private final Roster roster;
    private final IntSupplier count;

    PresentMembers(Roster roster, IntSupplier count) {
        this.roster = roster;
        this.count = count;
    }

    @Override
    public int size() {
        return count.getAsInt();
    }

    @Override
    public @Nullable Member get(@Nullable Object key) {
        int index = key instanceof Origin origin ? roster.find(origin) : -1;
        return index < 0 ? null : roster.presentAt(index);
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return get(key) != null;
    }

    @Override
    public Set<Entry<Origin, Member>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return count.getAsInt();
            }

            @Override
            public Iterator<Entry<Origin, Member>> iterator() {
                return new Members();
            }
        };
    }

    private final class Members implements Iterator<Entry<Origin, Member>> {

        private int index;

        @Override
        public boolean hasNext() {
            while (index < roster.size() && roster.presentAt(index) == null) {
                index++;
            }
            return index < roster.size();
        }

        @Override
        public Entry<Origin, Member> next() {
            Member member = hasNext() ? roster.presentAt(index) : null;
            if (member == null) {
                throw new NoSuchElementException();
            }
            index++;
            return Map.entry(member.origin(), member);
        }
    }
}
