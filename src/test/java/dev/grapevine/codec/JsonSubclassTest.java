package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** How {@link JsonCodec} writes a value whose class is not the declared one. */
class JsonSubclassTest {

    private static final String DECLARED = "{\"to\":\"ada\"}";

    private final JsonCodec<Note> notes = JsonCodec.of(Note.class);

    @Test
    void aSubclassWhoseFieldsWouldBeLostIsRefused() {
        Codec<Note[]> nested = JsonCodec.of(Note[].class);
        notes.encode(new Note());

        assertThat(List.<ThrowingCallable>of(
                        () -> notes.encode(new Reset()), () -> nested.encode(new Note[] {new Note(), new Reset()})))
                .allSatisfy(write -> assertThatThrownBy(write)
                        .hasMessageContaining(Reset.class.getName())
                        .hasMessageContaining("Annotate " + Note.class.getName() + " with @JsonTypeInfo"));
    }

    @Test
    void anInterfaceWithoutTypeInformationIsRefusedAsValueAndKey() {
        JsonCodec<Result> results = JsonCodec.of(Result.class);

        assertThat(List.of(results, results.forKeys()))
                .allSatisfy(codec -> assertThatThrownBy(() -> codec.encode(new Price(42)))
                        .hasMessageContaining("Annotate " + Result.class.getName() + " with @JsonTypeInfo"));
    }

    @Test
    void aKeyHasOnlyTheDeclaredProperties() {
        assertThat(notes.forKeys().encode(new Reset()).utf8()).isEqualTo(DECLARED);
        assertThat(notes.forKeys().name()).isEqualTo(notes.name());
    }

    @Test
    void aSubclassWithoutFieldsOfItsOwnIsWrittenAsTheDeclaredType() {
        assertThat(notes.encode(new Scalar()).utf8()).isEqualTo(DECLARED);
        assertThat(notes.encode(new Unwritable()).utf8()).isEqualTo(DECLARED);
    }

    @Test
    void typeInformationIsKept() {
        JsonCodec<Shape> shapes = JsonCodec.of(Shape.class);

        assertThat(shapes.decode(shapes.encode(new Circle(3)))).isEqualTo(new Circle(3));
    }

    static class Note {
        public String to = "ada";
    }

    static class Reset extends Note {
        public String token = "t";
    }

    static class Scalar extends Note {
        @JsonValue
        String text() {
            return to;
        }
    }

    static class Unwritable extends Note {
        @JsonProperty
        String session() {
            throw new IllegalStateException("Closed");
        }
    }

    sealed interface Result {}

    record Price(int cents) implements Result {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Shape {}

    record Circle(int radius) implements Shape {}
}
