package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import org.jspecify.annotations.Nullable;

/** The data type of a store. All types except plain maps record it in each value. */
public enum StoreType {
    MAP(0, "a map"),
    EXPIRING_MAP(TypedValue.EXPIRING_MAP, "a map with a time to live"),
    SET(2, "a set"),
    FLAG(3, "a flag"),
    COUNTER(TypedValue.COUNTER, "a counter"),
    REGISTER(5, "a register"),
    PRESENCE(6, "a presence"),
    KEYED_COUNTERS(7, "keyed counters");

    private final int number;
    private final String description;

    StoreType(int number, String description) {
        this.number = number;
        this.description = description;
    }

    /** Returns whether this is a map. Maps with and without a TTL are interchangeable. */
    public boolean isMap() {
        return this == MAP || this == EXPIRING_MAP;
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
