package dev.grapevine.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.core.io.UrlResource;

/** Reads the names and types of all {@code grapevine.*} properties from the metadata that the build generates. */
@NullMarked
final class PropertyMetadata implements RuntimeHintsRegistrar {

    private static final String RESOURCE = "META-INF/spring-configuration-metadata.json";

    /** A JSON library is optional, and the generator always writes the type after the name. */
    private static final Pattern PROPERTY =
            Pattern.compile("\"name\":\\s*\"(grapevine\\.[a-z0-9.-]+)\",\\s*\"type\":\\s*\"([^\"]+)\"");

    /** Returns the type of each property by its name, including those that the application declares. */
    static Map<String, String> types(ClassLoader loader) {
        Map<String, String> types = new TreeMap<>();
        try {
            for (URL file : Collections.list(loader.getResources(RESOURCE))) {
                String json = new UrlResource(file).getContentAsString(StandardCharsets.UTF_8);
                PROPERTY.matcher(json)
                        .region(Math.max(0, json.indexOf("\"properties\"")), json.length()) // skips the groups
                        .results()
                        .forEach(property -> types.put(property.group(1), property.group(2)));
            }
        } catch (IOException unreadable) {
            throw new UncheckedIOException("Cannot read " + RESOURCE, unreadable);
        }
        return types;
    }

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        hints.resources().registerPattern(RESOURCE);
    }
}
