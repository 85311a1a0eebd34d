package dev.grapevine.guide;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The README and the manual of a source tree. A page has a name such as {@code guide/maps}. */
@NullMarked
record Manual(Path root) {

    /** Returns the README and the pages with Java blocks. */
    List<String> pages() throws IOException {
        Path docs = root.resolve("docs");
        List<String> pages = new ArrayList<>(List.of("README"));
        try (Stream<Path> files = Files.walk(docs)) {
            for (Path file : files.sorted().toList()) {
                String name = docs.relativize(file).toString().replace('\\', '/');
                if (name.endsWith(".md") && Files.readString(file).contains("```java")) {
                    pages.add(name.substring(0, name.length() - ".md".length()));
                }
            }
        }
        return pages;
    }

    String text(String page) throws IOException {
        return Files.readString(root.resolve(page.equals("README") ? "README.md" : "docs/" + page + ".md"));
    }

    /** Returns the imports and class members that the blocks of a page assume. */
    String context(String page) throws IOException {
        return commonContext() + declarations(page);
    }

    String commonContext() throws IOException {
        return declarations("common");
    }

    private String declarations(String name) throws IOException {
        Path file = root.resolve("src/test/resources/manual/" + name + ".txt");
        return Files.exists(file) ? Files.readString(file) : "";
    }
}
