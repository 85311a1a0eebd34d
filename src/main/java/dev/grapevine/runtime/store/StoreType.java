package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import org.jspecify.annotations.Nullable;

/** The data type of a store. All types except plain maps record it in each value. */
public enum StoreType {
    MAP(0, "map", "a map"),
    EXPIRING_MAP(TypedValue.EXPIRING_MAP, "map", "a map with a time to live"),
    SET(2, "set", "a set"),
    FLAG(3, "flag", "a flag"),
    COUNTER(TypedValue.COUNTER, "counter", "a counter"),
    REGISTER(5, "register", "a register"),
    PRESENCE(6, "presence", "a presence"),
    KEYED_COUNTERS(7, "counters", "keyed counters"),
    ATOMIC_MAP(TypedValue.ATOMIC_MAP, "atomic", "an atomic map");

    private final int number;
    private final String label;
    private final String description;

    StoreType(int number, String label, String description) {
        this.label = label;
        this.number = number;
        this.description = description;
    }

    /** Returns whether this is a map. Maps with and without a TTL are interchangeable. */
    public boolean isMap() {
        return this == MAP || this == EXPIRING_MAP;
    }

    /** Returns the label of a store, given one of its values. */
    public static String labelOf(String store, Bytes value) {
        StoreType type = TypedValue.isTyped(store) ? of(value) : MAP;
        return type == null ? "unknown" : type.label();
    }

    /** Returns the type as operators see it in the list of stores. */
    String label() {
        return label;
    }

    /**
     * Returns the heap per entry of this type's indexes. It includes an upper bound for a hidden key from the start,
     * because all entries may be hidden at once, without a write that could be refused.
     */
    int indexBytes() {
        return switch (this) {
            case EXPIRING_MAP, KEYED_COUNTERS -> 104;
            case PRESENCE -> 168;
            default -> 0;
        };
    }

    int number() {
        return number;
    }

    /** Returns the name of the store behind a user-visible name. */
    public String store(String name) {
        return this == MAP ? name : TypedValue.store(name);
    }

    /** Describes a type number for use in messages. */
    static String describe(int number) {
        return number > 0 && number < values().length ? values()[number].description : "a data type of a newer version";
    }

    /** Returns the type of a value, or null if this version does not know it. */
    static @Nullable StoreType of(Bytes value) {
        int number = value.length() == 0 ? 0 : value.get(0);
        return number > 0 && number < values().length ? values()[number] : null;
    }

    @Override
    public String toString() {
        return description;
    }
}
