package dev.grapevine.internal;

/**
 * Guards the assertions that repeat work which the cores skip. Grapevine's own tests enable them. {@code -ea} alone does
 * not, because build tools set it for the tests of every application.
 */
public final class Invariants {
    public static final boolean UNCHECKED = !Boolean.getBoolean("grapevine.checkInvariants");

    private Invariants() {}
}
