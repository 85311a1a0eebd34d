package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import org.jspecify.annotations.Nullable;

/** As what a store is used. All but plain maps say so in each of their values. */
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

    /** Maps with and without a TTL are interchangeable. */
    public boolean isMap() {
        return this == MAP || this == EXPIRING_MAP;
    }

    int number() {
        return number;
    }

    /** The name of the store that holds what the user calls so. */
    public String store(String name) {
        return this == MAP ? name : TypedValue.store(name);
    }

    /** What a number in a value stands for, for people. */
    static String describe(int number) {
        return number > 0 && number < values().length ? values()[number].description : "a type of a later version";
    }

    /** The type to which a value belongs; null if this version does not know it. */
    static @Nullable StoreType of(Bytes value) {
        int number = value.length() == 0 ? 0 : value.get(0);
        return number > 0 && number < values().length ? values()[number] : null;
    }

    @Override
    public String toString() {
        return description;
    }
}
