package dev.grapevine.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The values of one figure. */
final class Samples {

    private final List<Double> values = new ArrayList<>();

    void add(double value) {
        values.add(value);
    }

    /** The values in the order in which they were added. */
    List<Double> values() {
        return List.copyOf(values);
    }

    double quantile(double quantile) {
        return values.stream().sorted().toList().get(Math.min(values.size() - 1, (int) (values.size() * quantile)));
    }

    double median() {
        return quantile(0.5);
    }

    /** The median and the range. */
    String cell(int decimals) {
        return String.format(
                Locale.ROOT, "# (# to #)".replace("#", "%,." + decimals + "f"), median(), quantile(0), quantile(1));
    }
}
