package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** How {@link JsonCodec} writes a value whose class is not the declared one. */
class JsonSubclassTest {

    private static final String DECLARED = "{\"to\":\"ada\"}";

    private final JsonCodec<Note> notes = JsonCodec.of(Note.class);

    @Test
    void aValueHasThePropertiesOfItsOwnClass() {
        assertThat(notes.encode(new Reset()).utf8()).isEqualTo("{\"to\":\"ada\",\"token\":\"t\"}");
        assertThat(notes.decode(notes.encode(new Reset())).to).isEqualTo("ada");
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
    void aMapperThatRejectsUnknownPropertiesWritesNone() {
        JsonMapper strict = JsonMapper.builder()
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .build();

        assertThat(JsonCodec.of(strict, Note.class).encode(new Reset()).utf8()).isEqualTo(DECLARED);
    }

    @Test
    void aSubclassThatChangesTheJsonOrCannotBeWrittenIsWrittenAsTheDeclaredType() {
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
