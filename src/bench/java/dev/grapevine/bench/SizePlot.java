package dev.grapevine.bench;

import java.awt.BasicStroke;
import java.awt.Color;
import java.awt.Dimension;
import java.io.IOException;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.List;
import java.util.Locale;
import javax.xml.parsers.ParserConfigurationException;
import org.jfree.chart.JFreeChart;
import org.jfree.chart.axis.NumberAxis;
import org.jfree.chart.plot.CombinedDomainXYPlot;
import org.jfree.chart.plot.XYPlot;
import org.jfree.chart.renderer.xy.XYErrorRenderer;
import org.jfree.data.xy.YIntervalSeries;
import org.jfree.data.xy.YIntervalSeriesCollection;
import org.jspecify.annotations.NullMarked;

/** Plots a recording of {@link ClusterSizeBenchmark}: a panel per figure, with a line of medians and ranges per system. */
@NullMarked
final class SizePlot {

    private static final List<String> SYSTEMS =
            List.of(ClusterSizeBenchmark.MESH, ClusterSizeBenchmark.PARTIAL, ClusterSizeBenchmark.SERF);
    private static final List<Color> COLORS = List.of(new Color(0x0072B2), new Color(0x009E73), new Color(0xD55E00));
    private static final int WIDTH = 820;
    private static final int PANEL_HEIGHT = 205;

    private SizePlot() {}

    static void write(Recording recording, List<String> figures, Path file)
            throws IOException, ParserConfigurationException {
        CombinedDomainXYPlot panels = new CombinedDomainXYPlot(axis("members"));
        panels.setGap(18);
        figures.forEach(figure -> panels.add(panel(recording, figure, figure.equals(figures.get(0)))));
        JFreeChart chart = new JFreeChart("Cost and speed by cluster size", RangePlot.TITLE_FONT, panels, true);
        RangePlot.write(chart, new Dimension(WIDTH, 100 + PANEL_HEIGHT * figures.size()), file);
    }

    private static XYPlot panel(Recording recording, String figure, boolean hasLegend) {
        YIntervalSeriesCollection data = new YIntervalSeriesCollection();
        XYErrorRenderer renderer = new XYErrorRenderer();
        renderer.setDrawXError(false);
        renderer.setDefaultLinesVisible(true);
        renderer.setDefaultSeriesVisibleInLegend(hasLegend);
        for (String system : SYSTEMS) {
            YIntervalSeries series = new YIntervalSeries(system);
            for (String cluster : recording.systems(figure)) {
                if (cluster.startsWith(system)) {
                    Samples values = recording.rounds(figure, cluster);
                    int size = Integer.parseInt(cluster.substring(system.length() + 1));
                    series.add(size, values.median(), values.quantile(0), values.quantile(1));
                }
            }
            renderer.setSeriesPaint(data.getSeriesCount(), COLORS.get(data.getSeriesCount()));
            renderer.setSeriesStroke(data.getSeriesCount(), new BasicStroke(2));
            data.addSeries(series);
        }
        XYPlot plot = new XYPlot(data, null, axis(figure), renderer);
        plot.setDomainGridlinesVisible(false);
        plot.setRangeGridlinePaint(Color.GRAY);
        return plot;
    }

    private static NumberAxis axis(String label) {
        NumberAxis axis = new NumberAxis(label);
        axis.setLabelFont(RangePlot.FONT);
        axis.setTickLabelFont(RangePlot.FONT);
        axis.setNumberFormatOverride(new DecimalFormat("#,##0.##", DecimalFormatSymbols.getInstance(Locale.ROOT)));
        return axis;
    }
}
