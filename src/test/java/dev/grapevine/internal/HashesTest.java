package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HashesTest {

    @Test
    void theHashesMatchTheirReferenceValues() {
        assertThat(Hashes.splitMix(0)).isEqualTo(0xe220a8397b1dcdafL);
        assertThat(Hashes.fnvOfChars("foobar")).isEqualTo(0x85944171f73967e8L);
        assertThat(Hashes.fnvOfUtf8("foobar")).isEqualTo(0x85944171f73967e8L);
    }

    @Test
    void theTwoVariantsOfFnvDifferBeyondAscii() {
        assertThat(Hashes.fnvOfChars("€")).isEqualTo(0xaf44214c85cc01cbL);
        assertThat(Hashes.fnvOfUtf8("€")).isEqualTo(0x5646581b8855166bL);
    }
}
