package dev.grapevine.spring.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PropertyTextTest {

    @ParameterizedTest
    @ValueSource(strings = {"orders", " orders\t", "\"orders\"", "' orders '", "\u201corders\u201d", "\u00a0orders"})
    void whatIsAroundATextIsNotPartOfIt(String written) {
        assertThat(PropertyText.text(written)).isEqualTo("orders");
    }

    @Test
    void whatIsInsideStays() {
        assertThat(PropertyText.text("\"the baker's 'best'  bread\"")).isEqualTo("the baker's 'best'  bread");
        assertThat(PropertyText.text(null)).isEmpty();
        assertThat(PropertyText.text(" \"\" ")).isEmpty();
    }

    @Test
    void aListHasNoEmptyEntries() {
        // An env file has GRAPEVINE_SEEDS="a:1, b:2,," and Spring splits it at the commas.
        assertThat(PropertyText.list(List.of("\"a:1", "b:2", "", "b:2", "\""))).containsExactly("a:1", "b:2");
    }
}
