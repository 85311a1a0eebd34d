package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogSanitizerTest {

    @Test
    void whatAStrangerSaysOfItselfBeginsNoLineAndMovesNoCursor() {
        assertThat(LogSanitizer.sanitize("y\r\n2026-11-27 ERROR: all members died\u001b[2J\u2028\u202e"))
                .isEqualTo("y??2026-11-27 ERROR: all members died?[2J??");
    }

    @Test
    void privateUseUnassignedAndUnpairedCharactersAreReplaced() {
        assertThat(LogSanitizer.sanitize("a\ue000b\uffffc\ud800d\u0085")).isEqualTo("a?b?c?d?");
    }

    @Test
    void namesOfAllLanguagesStandAsTheyAre() {
        assertThat(LogSanitizer.sanitize("Bestellung-größe 注文 🍇")).isEqualTo("Bestellung-größe 注文 🍇");
    }
}
