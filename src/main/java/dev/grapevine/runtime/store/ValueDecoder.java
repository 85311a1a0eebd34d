package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.runtime.support.DecodingErrors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes a store's values and resolves concurrent writes with the user's conflict rule. Failures are counted and
 * logged instead of thrown.
 *
 * @param name the store's user-visible name
 * @param values the value codec
 * @param conflicts the conflict rule
 * @param observer notified of decoding and merge failures
 * @param failures the number of failures in this store
 */
record ValueDecoder<V>(
        String name, Codec<V> values, Conflicts<V> conflicts, GrapevineObserver observer, AtomicLong failures) {

    private static final Logger log = LoggerFactory.getLogger(ValueDecoder.class);

    /** Treats a value that cannot be decoded as absent. */
    static final Consumer<Throwable> LENIENT = error -> {};

    /** Returns the value of a key after conflict resolution, or null if it cannot be decoded. */
    @Nullable V visibleValue(Siblings siblings) {
        return visibleValue(siblings, LENIENT);
    }

    /** Like {@link #visibleValue(Siblings)}, and passes each decoding failure to a callback, which may throw. */
    @Nullable V visibleValue(Siblings siblings, Consumer<Throwable> onFailure) {
        BinaryOperator<V> merge = conflicts.merge();
        return merge == null || siblings instanceof Sibling
                ? decode(values, siblings.winner().value(), onFailure)
                : merged(all(siblings, onFailure), merge);
    }

    private @Nullable V merged(List<V> all, BinaryOperator<V> merge) {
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
                    "Failed to merge concurrent values of '" + name + "'; using the latest value: "
                            + CodecException.describe(error));
            return all.get(0);
        }
    }

    private void check(List<V> all, V merged, BinaryOperator<V> merge) {
        List<V> reordered = new ArrayList<>(all);
        Collections.reverse(reordered);
        reordered.add(merged);
        if (!values.matches(values.encode(reordered.stream().reduce(merge).orElseThrow()), merged)) {
            reportFailure(
                    RejectReason.MERGE_FAILED,
                    "The merge function of '" + name
                            + "' depends on the order of its arguments, so members may read different values."
                            + " It must be commutative, associative and idempotent");
        }
    }

    void reportFailure(RejectReason reason, String message) {
        observer.rejected(reason, message);
        warn(message);
    }

    /** Logs the 1st, 2nd, 4th, 8th failure and so on, because the same entry may be read a million times a second. */
    void warn(String message) {
        long count = failures.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            log.warn("{} (failure {} of '{}')", LogSanitizer.sanitize(message), count, LogSanitizer.sanitize(name));
        }
    }

    /** Returns all decodable values of a key, the latest first. */
    List<V> all(Siblings siblings) {
        return all(siblings, LENIENT);
    }

    List<V> all(Siblings siblings, Consumer<Throwable> onFailure) {
        List<V> all = new ArrayList<>(siblings.all().size());
        for (Sibling sibling : siblings.latestFirst()) {
            V value = decode(values, sibling.value(), onFailure);
            if (value != null) {
                all.add(value);
            }
        }
        return all;
    }

    /** Decodes a key or value, or returns null if that fails. */
    <T> @Nullable T decode(Codec<T> codec, Bytes bytes) {
        return decode(codec, bytes, LENIENT);
    }

    <T> @Nullable T decode(Codec<T> codec, Bytes bytes, Consumer<Throwable> onFailure) {
        try {
            return Objects.requireNonNull(codec.decode(bytes), "The codec returned null");
        } catch (Throwable error) {
            DecodingErrors.throwIfOutOfMemory(error);
            CodecException failure = CodecException.redact(error);
            reportFailure(
                    RejectReason.UNDECODABLE,
                    "An entry of '" + name + "' could not be read as " + codec.name() + ": " + failure.getMessage());
            onFailure.accept(failure);
            return null;
        }
    }
}
