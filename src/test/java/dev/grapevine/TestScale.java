package dev.grapevine;

/**
 * Sizes a test. It is reduced in {@code mvn verify} and CI, and has its full size with {@code -Pfull}, {@code -Dtest},
 * {@code -Dsimulations} or in an IDE. A long scenario that cannot be scaled down is tagged {@code full} instead.
 */
public final class TestScale {

    private static final boolean FULL = Boolean.parseBoolean(System.getProperty("grapevine.full", "true"));

    private TestScale() {}

    /** The number of seeds for a cheap property, which is reduced to a tenth, rounded up. */
    public static int seeds(int full) {
        return seeds(Integer.MAX_VALUE, full);
    }

    /** As {@link #seeds(int)}, with a limit on the reduced number. {@code -Dsimulations=Name:seeds} overrides both. */
    public static int seeds(int maxReduced, int full) {
        return selectedSeedsOr(size(Math.min(maxReduced, (full + 9) / 10), full));
    }

    /** The number of {@code -Dsimulations=Name:seeds}, or else this one, which is not reduced. */
    public static int selectedSeedsOr(int seeds) {
        String selection = System.getProperty("simulations", "");
        int colon = selection.indexOf(':');
        return colon >= 0 ? Integer.parseInt(selection.substring(colon + 1)) : seeds;
    }

    /** Any other size, such as a number of entries or rounds. */
    public static int size(int reduced, int full) {
        return FULL ? full : reduced;
    }
}
