package dev.grapevine.spring.web;

import dev.grapevine.spring.web.KeyLookup.Sample;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages on which a peer's key function must agree: the latest, and one for each prefix, since a deploy may rename only one kind of key. */
final class KeySamples {

    private static final int MAX_PREFIXES = 16;

    /** The smallest of each, because every lookup carries them. */
    private final Map<String, Sample> byPrefix = new HashMap<>();

    private @Nullable Sample latest;

    synchronized void add(Sample sample) {
        latest = sample;
        String prefix = prefixOf(sample.key());
        Sample known = byPrefix.get(prefix);
        if (known == null
                ? byPrefix.size() < MAX_PREFIXES
                : sample.payload().length() < known.payload().length()) {
            byPrefix.put(prefix, sample);
        }
    }

    synchronized List<Sample> all() {
        List<Sample> all = new ArrayList<>(byPrefix.values());
        if (latest != null && !all.contains(latest)) {
            all.add(latest);
        }
        return all;
    }

    /** Returns the word before a separator, as in {@code room:1}. It is empty for a plain name or id. */
    private static String prefixOf(String key) {
        int end = 0;
        while (end < key.length() && Character.isLetter(key.charAt(end))) {
            end++;
        }
        return end == key.length() || Character.isDigit(key.charAt(end)) ? "" : key.substring(0, end);
    }
}
