package dev.grapevine.header;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeadersTest {

    /** Of one to four bytes in UTF-8, with those that could break a log line. The last two sort differently in UTF-16. */
    private static final List<String> LETTERS =
            List.of("a", "A", "\0", "\n", "\r", "\"", "\\", "\u0085", "ä", "\u2028", "\ufffd", "😀");

    @Test
    void aHeaderIsFoundByItsExactName() {
        Headers headers = Headers.of("tenant", "acme").with("empty", "");

        assertThat(headers.get("tenant")).isEqualTo("acme");
        assertThat(headers.get("empty")).isEmpty();
        assertThat(headers.get("Tenant")).isNull();
        assertThat(headers.get("ten")).isNull();
        assertThat(headers.get("")).isNull();
    }

    @Test
    void changesLeaveTheOriginalAlone() {
        Headers original = Headers.of("b", "1");

        assertThat(original.with("b", "2").with("a", "3").asMap()).containsExactly(entry("a", "3"), entry("b", "2"));
        assertThat(original.without("b")).isEqualTo(Headers.EMPTY);
        assertThatThrownBy(() -> original.asMap().clear()).isInstanceOf(UnsupportedOperationException.class);
        assertThat(original.asMap()).containsExactly(entry("b", "1"));
    }

    @Test
    void eachPairCountsItsUtf8AndFourBytesTowardsTheLimit() {
        Headers full = Headers.of("ä", "x".repeat(Headers.MAX_BYTES - 6));

        assertThat(full.toBytes().length()).isEqualTo(8_192);
        assertThat(full.with("ä", "y".repeat(Headers.MAX_BYTES - 6)).get("ä")).startsWith("y");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Headers.of("ä", "x".repeat(Headers.MAX_BYTES - 5)))
                .withMessageContainingAll("8192", "8193", "\"ä\"");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> full.with("b", ""))
                .withMessageContaining("8197");
        assertThatIllegalArgumentException().isThrownBy(() -> full.with(Headers.of("b", "")));
        assertThatIllegalArgumentException().isThrownBy(() -> Headers.of(Map.of("a", "x".repeat(65_536))));
    }

    @Test
    void theErrorForAnOversizedNameIsOneShortLine() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Headers.of("line\n".repeat(10_000), ""))
                .withMessageMatching(".{50,300}");
    }

    @Test
    void emptyNamesNullsAndUnpairedSurrogatesAreRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Headers.of("", "value"));
        assertThatIllegalArgumentException().isThrownBy(() -> Headers.of("\ud83d", "value"));
        assertThatIllegalArgumentException().isThrownBy(() -> Headers.of("name", "\ude00"));
        assertThatNullPointerException().isThrownBy(() -> Headers.of(null, "value"));
        assertThatNullPointerException().isThrownBy(() -> Headers.of("name", null));
        assertThatNullPointerException().isThrownBy(() -> Headers.EMPTY.with(null));
    }

    @Test
    void toStringEscapesWhatCouldForgeALogLineOrAPair() {
        assertThat(Headers.of("a\r\nERROR", "\", \"b\"=\"\\\u001b\u2029\u202e"))
                .hasToString("Headers[\"a\\u000d\\u000aERROR\"=\"\\\", \\\"b\\\"=\\\"\\\\\\u001b\\u2029\\u202e\"]");
        assertThat(Headers.EMPTY).hasToString("Headers[]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "00", // half a length
                "000161", // no value
                "00016100", // half the length of a value
                "000161000262", // a truncated value
                "ffff610000", // a truncated name
                "00000000", // an empty name
                "00016200000001610000", // unsorted
                "00016100000001610000", // a name twice
                "000161000000" // a byte too many
            })
    void malformedBytesAreRefused(String hex) {
        Bytes bytes = Bytes.wrap(HexFormat.of().parseHex(hex));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Headers.fromBytes(bytes))
                .withMessage("Malformed headers of " + bytes.length() + " bytes");
    }

    @Test
    void wellFormedBytesAboveTheLimitAreRefused() {
        Bytes oversized = Bytes.wrap(HexFormat.of().parseHex("0001611ffc" + "78".repeat(0x1ffc)));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Headers.fromBytes(oversized))
                .withMessage("Malformed headers of 8193 bytes");
    }

    @Test
    void anySequenceOfChangesGivesWhatASortedMapGives() {
        for (long seed = 1; seed <= TestScale.seeds(200); seed++) {
            Random random = new Random(seed);
            Map<String, String> model = new TreeMap<>((a, b) -> Arrays.compareUnsigned(utf8(a), utf8(b)));
            Headers headers = Headers.EMPTY;
            for (int step = 0; step < 40; step++) {
                headers = change(headers, model, random);
                assertHolds(headers, model, "seed " + seed);
            }
        }
    }

    private static Headers change(Headers headers, Map<String, String> model, Random random) {
        String name = text(random, 1 + random.nextInt(2));
        if (random.nextInt(3) == 0) {
            model.remove(name);
            return headers.without(name);
        }
        String value = text(random, random.nextInt(random.nextInt(4) == 0 ? 1_500 : 5));
        Map<String, String> changed = new TreeMap<>(model);
        changed.put(name, value);
        if (size(changed) > Headers.MAX_BYTES) {
            assertThatIllegalArgumentException().isThrownBy(() -> headers.with(name, value));
            return headers;
        }
        model.put(name, value);
        return random.nextBoolean() ? headers.with(name, value) : headers.with(Headers.of(name, value));
    }

    private static void assertHolds(Headers headers, Map<String, String> model, String seed) {
        assertThat(List.copyOf(headers.asMap().entrySet())).as(seed).isEqualTo(List.copyOf(model.entrySet()));
        model.forEach((name, value) -> assertThat(headers.get(name)).as(seed).isEqualTo(value));
        assertThat(headers.isEmpty()).as(seed).isEqualTo(model.isEmpty());
        assertThat(headers.toBytes().length()).as(seed).isEqualTo(size(model));
        assertThat(headers).as(seed).isEqualTo(Headers.of(model)).hasSameHashCodeAs(Headers.of(model));
        assertThat(Headers.fromBytes(headers.toBytes())).as(seed).isEqualTo(headers);
    }

    @Test
    void mergingGivesTheUnionInWhichTheArgumentWins() {
        Headers merged = Headers.of(Map.of("a", "1", "c", "2")).with(Headers.of(Map.of("b", "3", "c", "4", "d", "5")));

        assertThat(merged.asMap()).isEqualTo(Map.of("a", "1", "b", "3", "c", "4", "d", "5"));
    }

    @Test
    void damagedBytesAreRefusedOrCanBeReadAndLoggedOnOneLine() {
        Random random = new Random(36);
        int refused = 0;
        for (int i = 0; i < 2_000; i++) {
            byte[] bytes = Headers.of(text(random, 2), text(random, 4))
                    .with(text(random, 3), text(random, 4))
                    .toBytes()
                    .toArray();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            try {
                assertThat(Headers.fromBytes(Bytes.wrap(bytes)).toString()).matches("Headers\\[[^\\v\\p{Cc}]+]");
            } catch (IllegalArgumentException malformed) {
                assertThat(malformed).hasMessageStartingWith("Malformed headers");
                refused++;
            }
        }
        assertThat(refused).isBetween(200, 1_900);
    }

    private static int size(Map<String, String> pairs) {
        return pairs.entrySet().stream()
                .mapToInt(pair -> 4 + utf8(pair.getKey()).length + utf8(pair.getValue()).length)
                .sum();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(Random random, int letters) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < letters; i++) {
            text.append(LETTERS.get(random.nextInt(LETTERS.size())));
        }
        return text.toString();
    }
}
