package dev.grapevine.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.membership.MembershipSettings;
import dev.grapevine.protocol.overlay.OverlaySettings;
import dev.grapevine.protocol.overlay.ViewSettings;
import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.tuning.TuningSettings;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.transport.LinkLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Holds the pages under {@code docs/} to each other and to the code. */
class DocumentationTest {

    private static final Pattern FENCED = Pattern.compile("(?ms)^ *```.*?^ *```$");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.+)$");
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)|(?:src|srcset)=\"([^\"]+)\"");
    private static final Pattern TEST = Pattern.compile("`([A-Z]\\w+Test)`");
    private static final Pattern PAGE_IN_SOURCE = Pattern.compile("docs/[\\w./-]+\\.(?:md|svg)(?:#[\\w-]+)?");

    @Test
    void everyLinkAndAnchorOfAPageExists() {
        List<String> broken = new ArrayList<>();
        for (Path page : pages()) {
            LINK.matcher(withoutCode(page))
                    .results()
                    .map(DocumentationTest::target)
                    .forEach(link -> {
                        if (!link.contains("://") && !exists(page, link)) {
                            broken.add(page + " -> " + link);
                        }
                    });
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyPageThatTheSourcesNameExists() {
        List<String> broken = new ArrayList<>();
        for (Path source : files("src", "samples")) {
            PAGE_IN_SOURCE
                    .matcher(text(source))
                    .results()
                    .map(MatchResult::group)
                    .forEach(link -> {
                        if (!exists(Path.of("README.md"), link)) {
                            broken.add(source + " -> " + link);
                        }
                    });
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyTestThatAPageNamesExists() {
        List<String> tests = files("src/test", "samples").stream()
                .map(file -> file.getFileName().toString())
                .toList();
        assertThat(pages())
                .flatMap(page -> TEST.matcher(text(page))
                        .results()
                        .map(name -> name.group(1))
                        .toList())
                .filteredOn(name -> !tests.contains(name + ".java"))
                .isEmpty();
    }

    @Test
    void everySettingAndEveryReasonIsInTheManual() {
        String parameters = text(Path.of("docs/internals/protocols.md"))
                .split("## Parameters", -1)[1]
                .split("\n## ", -1)[0];
        String operations = text("docs/operations", "docs/reference") + parameters;
        List<String> names = new ArrayList<>();
        Stream.of(
                        NodeSettings.class,
                        MembershipSettings.class,
                        OverlaySettings.class,
                        ViewSettings.class,
                        DisseminationSettings.class,
                        AntiEntropySettings.class,
                        RumorSettings.class,
                        TuningSettings.class,
                        LinkLimits.class)
                .flatMap(settings -> Stream.of(settings.getRecordComponents()))
                .forEach(component -> names.add(component.getName()));
        Stream.of(RejectReason.values()).forEach(reason -> names.add(reason.name()));
        assertThat(names)
                .filteredOn(name -> !operations.contains('`' + name + '`'))
                .isEmpty();
    }

    @Test
    void everyMessageThatTheOperationsPageQuotesIsInTheSources() {
        String table = text("docs/operations").split("## Log messages", -1)[1].split("\n## ", -1)[0];
        String sources = files("src/main/java").stream()
                .map(file -> text(file).replaceAll("\"\\s*\\+\\s*\"", ""))
                .collect(Collectors.joining());
        assertThat(Pattern.compile("(?m)^\\| `([^|]+)` \\|")
                        .matcher(table)
                        .results()
                        .flatMap(cell -> Stream.of(cell.group(1).split("`, `|…"))))
                .hasSizeGreaterThan(30)
                .filteredOn(phrase -> !sources.contains(phrase.strip()))
                .isEmpty();
    }

    @Test
    void everyPropertyIsInTheManual() {
        String manual = text("docs/operations", "docs/reference", "docs/spring");
        assertThat(properties("grapevine.", GrapevineProperties.class))
                .filteredOn(name -> !manual.contains('`' + name))
                .isEmpty();
    }

    private static Stream<String> properties(String prefix, Class<?> group) {
        return Stream.of(group.getRecordComponents()).flatMap(component -> {
            String name =
                    prefix + component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
            return component.getType().isRecord() ? properties(name + ".", component.getType()) : Stream.of(name);
        });
    }

    private static boolean exists(Path page, String link) {
        String[] parts = link.split("#", 2);
        Path linked = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]).normalize();
        return Files.exists(linked) && (parts.length == 1 || anchors(linked).contains(parts[1]));
    }

    /** The anchors that a page's headings get where it is shown. */
    private static List<String> anchors(Path page) {
        return HEADING.matcher(withoutCode(page))
                .results()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\p{L}\\p{N}_ -]", "").replace(' ', '-'))
                .toList();
    }

    private static String target(MatchResult link) {
        return link.group(1) != null ? link.group(1) : link.group(2);
    }

    private static String withoutCode(Path page) {
        return FENCED.matcher(text(page)).replaceAll("");
    }

    private static List<Path> pages() {
        List<Path> pages = new ArrayList<>(List.of(
                Path.of("README.md"), Path.of("CONTRIBUTING.md"), Path.of("RELEASING.md"), Path.of("CHANGELOG.md")));
        files("docs", "samples").stream()
                .filter(file -> file.toString().endsWith(".md"))
                .forEach(pages::add);
        return pages;
    }

    private static List<Path> files(String... folders) {
        Pattern read = Pattern.compile("\\.(?:md|java|xml|ya?ml|properties|html|js|json|factories)$");
        return Stream.of(folders)
                .flatMap(folder -> {
                    try (Stream<Path> all = Files.walk(Path.of(folder))) {
                        return all
                                .filter(file -> read.matcher(file.toString()).find()
                                        && !file.toString().contains("target"))
                                .toList()
                                .stream();
                    } catch (IOException unreadable) {
                        throw new UncheckedIOException(unreadable);
                    }
                })
                .toList();
    }

    private static String text(String... folders) {
        return files(folders).stream()
                .filter(file -> file.toString().endsWith(".md"))
                .map(DocumentationTest::text)
                .collect(Collectors.joining("\n"));
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(file.toString(), unreadable);
        }
    }
}
