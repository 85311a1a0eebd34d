package dev.grapevine.guide;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** What the guides say. */
final class Guides {

    private Guides() {}

    static String text(String name) {
        try {
            return Files.readString(Path.of("docs", "operations", name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The blocks of a language, in their order. */
    static List<String> blocks(String name, String language) {
        return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
                .matcher(text(name))
                .results()
                .map((MatchResult block) -> block.group(1))
                .toList();
    }
}
