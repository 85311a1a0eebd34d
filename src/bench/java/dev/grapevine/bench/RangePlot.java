package dev.grapevine.bench;

import java.awt.BasicStroke;
import java.awt.Color;
import java.awt.Dimension;
import java.awt.Font;
import java.awt.Rectangle;
import java.awt.geom.Ellipse2D;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.apache.batik.svggen.SVGGeneratorContext;
import org.apache.batik.svggen.SVGGraphics2D;
import org.jfree.chart.JFreeChart;
import org.jfree.chart.axis.LogAxis;
import org.jfree.chart.axis.NumberTickUnit;
import org.jfree.chart.axis.SymbolAxis;
import org.jfree.chart.plot.ValueMarker;
import org.jfree.chart.plot.XYPlot;
import org.jfree.chart.renderer.xy.XYErrorRenderer;
import org.jfree.data.xy.XIntervalSeries;
import org.jfree.data.xy.XIntervalSeriesCollection;
import org.jspecify.annotations.NullMarked;
import org.w3c.dom.Element;

/** Medians with their ranges on a logarithmic axis, one row per label. The background is opaque, so it suits dark pages too. */
@NullMarked
final class RangePlot {

    static final Font FONT = new Font(Font.SANS_SERIF, Font.PLAIN, 13);
    static final Font TITLE_FONT = FONT.deriveFont(Font.BOLD, 15);

    private static final List<Color> COLORS = List.of(new Color(0x0072B2), new Color(0xD55E00));
    private static final int WIDTH = 820;
    private static final int ROW_HEIGHT = 25;
    private static final int MARGIN_HEIGHT = 100;

    private final List<String> labels = new ArrayList<>();
    private final Map<String, XIntervalSeries> series = new LinkedHashMap<>();
    private final String title;
    private final String unit;
    private final int base;

    RangePlot(String title, String unit, int base, String firstSeries, String secondSeries) {
        this.title = title;
        this.unit = unit;
        this.base = base;
        List.of(firstSeries, secondSeries).forEach(name -> series.put(name, new XIntervalSeries(name)));
    }

    void add(String label, String seriesName, Samples values) {
        if (!labels.contains(label)) {
            labels.add(label);
        }
        series.computeIfAbsent(seriesName, XIntervalSeries::new)
                .add(values.median(), values.quantile(0), values.quantile(1), labels.indexOf(label));
    }

    void write(Path file) throws IOException, ParserConfigurationException {
        JFreeChart chart = new JFreeChart(title, TITLE_FONT, plot(), true);
        write(chart, new Dimension(WIDTH, MARGIN_HEIGHT + ROW_HEIGHT * labels.size()), file);
    }

    static void write(JFreeChart chart, Dimension size, Path file) throws IOException, ParserConfigurationException {
        chart.setBackgroundPaint(Color.WHITE);
        chart.getLegend().setItemFont(FONT);
        SVGGeneratorContext context = SVGGeneratorContext.createDefault(
                DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder().newDocument());
        context.setPrecision(1);
        SVGGraphics2D graphics = new SVGGraphics2D(context, false);
        graphics.setSVGCanvasSize(size);
        chart.draw(graphics, new Rectangle(size));
        Element root = graphics.getRoot();
        root.setAttribute("viewBox", "0 0 " + size.width + " " + size.height);
        StringWriter svg = new StringWriter();
        graphics.stream(root, svg, false, false);
        Files.writeString(file, svg.toString());
    }

    private XYPlot plot() {
        LogAxis values = new LogAxis(unit);
        values.setBase(base);
        values.setTickUnit(new NumberTickUnit(1));
        values.setNumberFormatOverride(new DecimalFormat("#,##0.##", DecimalFormatSymbols.getInstance(Locale.ROOT)));
        values.setLabelFont(FONT);
        values.setTickLabelFont(FONT);
        SymbolAxis rows = new SymbolAxis(null, labels.toArray(String[]::new));
        rows.setInverted(true);
        rows.setTickLabelFont(FONT);
        rows.setGridBandPaint(new Color(0xF0F0F0));
        XYErrorRenderer renderer = new XYErrorRenderer();
        renderer.setDrawYError(false);
        renderer.setErrorStroke(new BasicStroke(2));
        XIntervalSeriesCollection data = new XIntervalSeriesCollection();
        series.values().forEach(data::addSeries);
        for (int i = 0; i < COLORS.size(); i++) {
            renderer.setSeriesPaint(i, COLORS.get(i));
            renderer.setSeriesShape(i, i == 0 ? new Ellipse2D.Double(-5, -5, 10, 10) : new Rectangle(-4, -4, 8, 8));
        }
        XYPlot plot = new XYPlot(data, values, rows, renderer);
        plot.setRangeGridlinesVisible(false);
        plot.setDomainGridlinePaint(Color.GRAY);
        // Parity in a plot of ratios; absolute figures lie far to the right of it.
        plot.addDomainMarker(new ValueMarker(1, Color.BLACK, new BasicStroke(1)));
        return plot;
    }
}
