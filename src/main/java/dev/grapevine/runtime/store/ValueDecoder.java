package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.runtime.support.DecodingErrors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes values of what a store holds, by the user's rule for conflicts. What cannot be read is counted.
 *
 * @param name what the user calls the store
 * @param values how values become bytes
 * @param conflicts the rule
 * @param observer is told what cannot be read
 * @param failures how many there were with this store
 */
record ValueDecoder<V>(
        String name, Codec<V> values, Conflicts<V> conflicts, GrapevineObserver observer, AtomicLong failures) {

    private static final Logger log = LoggerFactory.getLogger(ValueDecoder.class);

    /** What is shown of a key, or null if it cannot be read. */
    @Nullable V visibleValue(Siblings siblings) {
        BinaryOperator<V> merge = conflicts.merge();
        return merge == null || siblings instanceof Sibling
                ? decode(values, siblings.winner().value())
                : merged(siblings, merge);
    }

    private @Nullable V merged(Siblings siblings, BinaryOperator<V> merge) {
        List<V> all = all(siblings);
        if (all.isEmpty()) {
            return null;
        }
        try {
            V merged = all.stream().reduce(merge).orElseThrow();
            if (conflicts.isChecked()) {
                check(all, merged, merge);
            }
            return merged;
        } catch (Throwable error) {
            DecodingErrors.throwIfOutOfMemory(error);
            reportFailure(
                    RejectReason.MERGE_FAILED,
                    "Values of '" + name + "' could not be merged, and the latest is shown: " + error);
            return all.get(0);
        }
    }

    private void check(List<V> all, V merged, BinaryOperator<V> merge) {
        List<V> reordered = new ArrayList<>(all);
        Collections.reverse(reordered);
        reordered.add(merged);
        if (!values.encode(reordered.stream().reduce(merge).orElseThrow()).equals(values.encode(merged))) {
            reportFailure(
                    RejectReason.MERGE_FAILED,
                    "The function that merges values of '" + name
                            + "' gives another result in another order: members that use it "
                            + "may show different values");
        }
    }

    private void reportFailure(RejectReason reason, String message) {
        observer.rejected(reason, message);
        warn(message);
    }

    /** Logs the first failure, the second, the fourth and so on: the same entry may be read a million times a second. */
    void warn(String message) {
        long count = failures.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            log.warn("{} (failure {} of '{}')", message, count, name);
        }
    }

    /** All values of a key that can be read, the latest first. */
    List<V> all(Siblings siblings) {
        List<V> all = new ArrayList<>(siblings.all().size());
        for (Sibling sibling : siblings.latestFirst()) {
            V value = decode(values, sibling.value());
            if (value != null) {
                all.add(value);
            }
        }
        return all;
    }

    /** Reads a key or value, or gives null if that is not possible. */
    <T> @Nullable T decode(Codec<T> codec, Bytes bytes) {
        try {
            return codec.decode(bytes);
        } catch (Throwable error) {
            DecodingErrors.throwIfOutOfMemory(error);
            reportFailure(
                    RejectReason.UNDECODABLE,
                    "An entry of '" + name + "' could not be read as " + codec.name() + ": " + error);
            return null;
        }
    }
}
