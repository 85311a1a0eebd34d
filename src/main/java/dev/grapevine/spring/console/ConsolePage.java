package dev.grapevine.spring.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.grapevine.internal.Hashes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;

/**
 * Assembles the page with its scripts and styles inline. Behind a balancer each further request may reach an instance
 * that fails it, and a browser does not repeat the request for a script.
 *
 * <p>The Content-Security-Policy admits the inline script and style by their hashes. The modules are concatenated
 * without their imports, so their top-level names must be unique, and each import must be one line.
 */
final class ConsolePage {

    static final String FILES = "META-INF/grapevine/console/";

    private static final String SCRIPT = Stream.of("dom", "mesh", "server", "problems", "sections", "console")
            .map(module -> text(module + ".js").replaceAll("(?m)^import .*\n", ""))
            .collect(joining());
    private static final String STYLE = text("theme.css") + text("console.css");

    static final String POLICY = "default-src 'none'; script-src 'self' " + hash(SCRIPT) + "; style-src 'self' "
            + hash(STYLE) + "; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none';"
            + " frame-ancestors 'none'; require-trusted-types-for 'script'";

    private ConsolePage() {}

    /** The page uses only relative URLs, so that it works behind any prefix. */
    static String html(String path) {
        return text("index.html")
                .replace("{root}", path.endsWith("/") ? "." : path.substring(path.lastIndexOf('/') + 1))
                .replace(
                        "{thresholds}",
                        Stream.of(Threshold.values())
                                .map(threshold -> "\"" + threshold + "\":" + threshold.value)
                                .collect(joining(",", "{", "}")))
                .replace("{mark}", text("mark.svg"))
                .replace("{style}", STYLE)
                .replace("{script}", SCRIPT);
    }

    static ClassPathResource file(String name) {
        return new ClassPathResource(FILES + name, ConsolePage.class.getClassLoader());
    }

    /** A browser normalizes line endings before it computes a hash. */
    static String text(String name) {
        try {
            return file(name).getContentAsString(UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String hash(String content) {
        byte[] digest = Hashes.sha256().digest(content.getBytes(UTF_8));
        return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
    }
}
