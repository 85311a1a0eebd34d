package dev.grapevine;

/**
 * Sizes a test for the short run ({@code mvn verify}) or the full run ({@code -Pfull}, {@code -Dtest=Name} or an IDE). A slow
 * test that cannot be scaled down is tagged {@code @Tag("full")} instead.
 */
public final class TestScale {

    private static final boolean FULL = Boolean.parseBoolean(System.getProperty("grapevine.full", "true"));

    private TestScale() {}

    /** The number of seeds to try: a tenth in the short run, rounded up. {@code -Dgrapevine.simulation.seeds} overrides it. */
    public static int seeds(int full) {
        return Integer.getInteger("grapevine.simulation.seeds", size((full + 9) / 10, full));
    }

    /** Any other size, such as a number of entries or rounds. */
    public static int size(int reduced, int full) {
        return FULL ? full : reduced;
    }
}
