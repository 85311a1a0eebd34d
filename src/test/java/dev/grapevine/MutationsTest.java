package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class MutationsTest {
    private static final Bytes VALID = Bytes.wrap(new byte[] {0, 1, 7});

    @Test
    void anUnexpectedExceptionFails() {
        assertFails(Mutations.of(in -> in.get(in.get(1))).rejectedBy(IllegalStateException.class, ""), ", input ");
    }

    @Test
    void anAllocationByAnUncheckedLengthFails() {
        assertFails(
                Mutations.of(in ->
                        in.length() < 2 ? null : new long[in.asByteBuffer().getChar()]),
                " bytes and ");
    }

    @Test
    void mutationsThatStopAtAChecksumFail() {
        assertFails(Mutations.of(in -> in.hashCode() == VALID.hashCode() ? in : null), "inputs that were read");
    }

    private static void assertFails(Mutations mutations, String text) {
        assertThatThrownBy(() -> mutations.verify(VALID))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(text);
    }
}
