package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Mutations;
import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.spring.session.StoredSession.Field;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The stored value: its bytes and its merge. */
@NullMarked
class SessionFormatTest {

    private static final Path GOLDEN = Path.of("src/test/resources/dev/grapevine/spring/session/format-1.hex");
    private static final long TIME = 1_767_225_600_000L;

    private final SessionFormat format = new SessionFormat();
    private final AttributeSerializer attributes = new AttributeSerializer(List.of(), List.of(), null);
    private final StoredSession session = new StoredSession(
            "AAAAAAAAAAAABBBBBBBBBBBBBBBBBBBBBBBB",
            TIME,
            TIME + 1,
            new TreeMap<>(Map.of(
                    ":cart", new Field(TIME + 2, attributes.encode("apple")),
                    ":größe", new Field(TIME + 3, null),
                    "principal", new Field(TIME + 4, Bytes.utf8("ann")),
                    "timeout", new Field(TIME + 5, Bytes.utf8("1800000")))));
    private final List<SessionFamily> families =
            List.of(new SessionFamily(1, 2, List.of(session), 0), new SessionFamily(2, 3, List.of(), TIME + 6));

    @Test
    void format1IsReadAndWrittenAsInTheGoldenFile() throws IOException {
        List<Bytes> golden = Files.readString(GOLDEN)
                .replaceAll("#.*| |\n(?!\n)", "")
                .lines()
                .filter(line -> !line.isEmpty())
                .map(line -> Bytes.wrap(HexFormat.of().parseHex(line)))
                .toList();

        assertThat(golden).map(format::decode).isEqualTo(families);
        assertThat(families).map(format::encode).isEqualTo(golden);
        assertThat(attributes.decode(
                        format.decode(golden.get(0)).sessions().get(0).get(":cart")))
                .isEqualTo("apple");
    }

    @Test
    void aLaterFormatIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> format.decode(Bytes.wrap(new byte[] {2, 0})))
                .withMessage("The session has format 2, but this release reads 1");
    }

    @Test
    void damagedBytesAreReadOrRefusedInBoundedTimeAndMemory() {
        Mutations.of(format::decode)
                .rejectedBy(RuntimeException.class, "")
                .verify(families.stream().map(format::encode));
    }

    @Test
    void noTextOfAStoredValueContainsTheId() {
        SessionChange change = new SessionChange(session, false, 0, session.id(), TIME, Map.of());

        assertThat(families + " " + change).contains(":cart").doesNotContain("BBBB");
    }

    @Test
    void theMergeIsAssociativeCommutativeAndIdempotent() {
        for (int seed = 0; seed < TestScale.seeds(20_000); seed++) {
            Random random = new Random(seed);
            SessionFamily a = family(random);
            SessionFamily b = family(random);
            SessionFamily c = family(random);

            assertThat(a.merge(b).merge(c)).as("seed %d", seed).isEqualTo(a.merge(b.merge(c)));
            assertThat(a.merge(b))
                    .as("seed %d", seed)
                    .isEqualTo(b.merge(a))
                    .isEqualTo(a.merge(b).merge(b));
        }
    }

    private static SessionFamily family(Random random) {
        List<StoredSession> sessions = random.ints(random.nextInt(SessionFamily.MAX_SESSIONS), 10, 24)
                .distinct()
                .sorted()
                .mapToObj(id -> {
                    Field field = new Field(
                            random.nextInt(2), random.nextBoolean() ? null : Bytes.utf8("v" + random.nextInt(2)));
                    return new StoredSession(
                            "id" + id,
                            random.nextInt(2),
                            random.nextInt(2),
                            new TreeMap<>(Map.of(":" + random.nextInt(2), field)));
                })
                .toList();
        return new SessionFamily(
                random.nextInt(5) / 4, random.nextInt(5) / 4, sessions, sessions.isEmpty() ? random.nextInt(3) : 0);
    }
}
