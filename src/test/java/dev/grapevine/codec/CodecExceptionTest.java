package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class CodecExceptionTest {

    @Test
    void redactionKeepsTheClassesButNoMessageOfCyclicCausesOrSuppressedExceptions() {
        Exception inner = new ArithmeticException("secret");
        Exception outer = new IllegalStateException("secret", inner);
        inner.initCause(outer);
        outer.addSuppressed(new Exception("secret"));
        StringWriter printed = new StringWriter();

        CodecException.redact(outer).printStackTrace(new PrintWriter(printed));

        assertThat(printed.toString())
                .contains("java.lang.IllegalStateException; caused by java.lang.ArithmeticException")
                .doesNotContain("secret");
    }

    @Test
    void theLibrarysOwnExplanationSurvivesAWrapper() {
        assertThat(CodecException.describe(new IllegalStateException("secret", new CodecException("not UTF-8"))))
                .isEqualTo("java.lang.IllegalStateException; caused by not UTF-8");
    }
}
