package dev.grapevine.protocol.stores.replica;

import dev.grapevine.crdt.DotRange;
import dev.grapevine.protocol.frame.Operation;
import java.util.Arrays;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The logged operations of one origin. They nearly always arrive in counter order and without gaps, so they are stored
 * in pages, which have little overhead.
 */
final class OriginLog {

    /** Memory per page, including its entry in the page index. */
    static final int PAGE_BYTES = 232;

    private static final int SLOTS = 32;

    private final TreeMap<Long, Page> pages = new TreeMap<>();

    /** The page that was written last. */
    private @Nullable Page last;

    private static final class Page {
        private final long number;
        private final @Nullable Operation[] slots = new @Nullable Operation[SLOTS];
        private int held;

        Page(long number) {
            this.number = number;
        }

        @Nullable Operation at(long counter) {
            return slots[(int) (counter % SLOTS)];
        }
    }

    boolean isEmpty() {
        return pages.isEmpty();
    }

    /** Adds an operation and returns the bytes of any page allocated for it. */
    long add(Operation operation) {
        long counter = operation.dot().counter();
        int pagesBefore = pages.size();
        Page page = last;
        if (page == null || page.number != counter / SLOTS) {
            page = pages.computeIfAbsent(counter / SLOTS, Page::new);
            last = page;
        }
        page.held += page.at(counter) == null ? 1 : 0;
        page.slots[(int) (counter % SLOTS)] = operation;
        return (long) PAGE_BYTES * (pages.size() - pagesBefore);
    }

    /** Removes an operation and returns the bytes of any page that this frees. */
    long remove(long counter) {
        Page page = pages.get(counter / SLOTS);
        if (page == null || page.at(counter) == null) {
            return 0;
        }
        page.slots[(int) (counter % SLOTS)] = null;
        page.held--;
        if (page.held > 0) {
            return 0;
        }
        pages.remove(page.number);
        last = null;
        return PAGE_BYTES;
    }

    /** Returns the operations of a range in counter order. */
    Stream<Operation> within(DotRange range) {
        return pages.subMap(range.from() / SLOTS, true, range.to() / SLOTS, true).values().stream()
                .flatMap(page -> Arrays.stream(page.slots))
                .filter(Objects::nonNull)
                .filter(operation -> operation.dot().counter() >= range.from()
                        && operation.dot().counter() <= range.to());
    }
}
