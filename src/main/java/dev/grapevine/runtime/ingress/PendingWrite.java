package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.HeapWeights;
import dev.grapevine.protocol.step.Input;

/**
 * A write on its way to the core.
 *
 * @param input an {@link Input.Write} or an {@link Input.Update}
 * @param length the bytes of its key and value, which an update estimates
 */
public record PendingWrite(String store, Input input, int length) {

    public static PendingWrite of(Input.Write write) {
        Bytes value = write.value();
        return new PendingWrite(write.store(), write, write.key().length() + (value == null ? 0 : value.length()));
    }

    public static PendingWrite of(String store, int length, Input.Update.Decision decision) {
        return new PendingWrite(store, new Input.Update(store, decision), length);
    }

    /** Returns the heap that a plain write adds if its key is new. An update checks the budget when it is applied. */
    long weight() {
        return input instanceof Input.Write write && write.value() != null
                ? HeapWeights.entry(write.key().length(), write.value().length())
                : 0;
    }

    /** Rethrows the failure of an update's decision. */
    void throwIfFailed() {
        if (input instanceof Input.Update update) {
            update.decision().throwIfFailed();
        }
    }
}
