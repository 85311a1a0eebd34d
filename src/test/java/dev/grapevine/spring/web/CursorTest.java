package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Priority;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CursorTest {
    private static final byte[] SCOPE = Cursor.scope("shop", "prices");
    private static final long NOW = 1_800_000_000_000L;

    private static Cursor of(int publishers, long sequence) {
        Cursor cursor = new Cursor(NOW);
        for (int i = 0; i < publishers; i++) {
            cursor.at(Cursor.key(new Origin(new MemberId(0, i), NOW), Priority.NORMAL)).sequence = sequence;
        }
        return cursor;
    }

    @Test
    void theFormatIsStableSoThatNeighbouringVersionsReadEachOthersCursors() {
        Cursor cursor = of(1, 300);
        Cursor.Position lost = cursor.at(Cursor.key(new Origin(new MemberId(1, 2), 3), Priority.CRITICAL));
        lost.departedAt = NOW - 7_000;
        lost.lostAt = NOW - 7_000;

        cursor.witnessed = List.of(0xfedcba);

        String text = cursor.encode(SCOPE);
        Cursor read = Objects.requireNonNull(Cursor.decode(text, SCOPE));

        assertThat(text).isEqualTo("gKDxwrE0Af7cungpBJhslwCsAqVb3zfAhwcAB5yw5NM");
        assertThat(read.witnessed).containsExactly(0xfedcba);
        assertThat(read.time).isEqualTo(NOW);
        assertThat(read.positions.keySet()).containsExactlyElementsOf(cursor.positions.keySet());
        assertThat(read.positions.values())
                .map(at -> List.of(at.sequence, at.departedAt, at.lostAt))
                .containsExactly(List.of(300L, 0L, 0L), List.of(0L, NOW - 7_000, Cursor.REPORTED));
    }

    @Test
    void aFullMeshFitsAndMoreBecomesUnreadable() {
        assertThat(of(0, 0).encode(SCOPE)).hasSize(15);
        assertThat(of(8, 2_000_000).encode(SCOPE)).hasSizeLessThanOrEqualTo(128);
        assertThat(Objects.requireNonNull(Cursor.decode(of(270, 2_000_000).encode(SCOPE), SCOPE)).positions)
                .hasSize(270);
        assertThat(Cursor.decode(of(300, 2_000_000).encode(SCOPE), SCOPE)).isNull();
    }

    @Test
    void aDamagedCursorOrOneOfAnotherScopeIsUnreadable() {
        String text = of(3, 1000).encode(SCOPE);
        for (int i = 0; i < text.length() - 1; i++) {
            assertThat(Cursor.decode(text.substring(0, i), SCOPE)).isNull();
            assertThat(Cursor.decode(
                            text.substring(0, i) + (text.charAt(i) == 'A' ? 'B' : 'A') + text.substring(i + 1), SCOPE))
                    .isNull();
        }
        assertThat(Cursor.decode(text, Cursor.scope("shopp", "rices"))).isNull();
    }
}
