package dev.grapevine.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The evictions that a member had made at some moment. Its text is {@code id epoch cache number cache number…}.
 *
 * @param numbers the number of the latest eviction of each cache that had one
 */
record EvictionMark(Origin publisher, Map<String, Long> numbers) {

    private static final String MALFORMED = "Malformed eviction mark: pass the result of evictionMark() unchanged";

    String format() {
        StringBuilder text = new StringBuilder(publisher.id() + " " + publisher.epoch());
        numbers.forEach((cache, number) -> text.append(' ')
                .append(URLEncoder.encode(cache, UTF_8))
                .append(' ')
                .append(number));
        return text.toString();
    }

    /** Reads the text of a mark, or throws {@link IllegalArgumentException}. */
    static EvictionMark parse(String text) {
        String[] words = text.split(" ", -1);
        if (words.length % 2 != 0) {
            throw new IllegalArgumentException(MALFORMED);
        }
        try {
            Map<String, Long> numbers = new LinkedHashMap<>();
            for (int i = 2; i < words.length; i += 2) {
                numbers.put(URLDecoder.decode(words[i], UTF_8), Long.parseLong(words[i + 1]));
            }
            return new EvictionMark(new Origin(MemberId.parse(words[0]), Long.parseLong(words[1])), numbers);
        } catch (IllegalArgumentException badWord) {
            throw new IllegalArgumentException(MALFORMED, badWord);
        }
    }
}
