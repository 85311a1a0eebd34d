package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.grapevine.shared.Events.PriceChanged;
import dev.grapevine.spring.GrapevineJson;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.ParameterizedTypeReference;
import tools.jackson.databind.json.JsonMapper;

/** What can be shared, and who is told of what cannot. */
class SharedTypesTest {

    record Price(String item, long cents) {}

    record Other(String item) {}

    record Changed<T>(T value) {}

    interface AnyPrice {}

    static final class Old extends ApplicationEvent {
        Old(Object source) {
            super(source);
        }
    }

    /** Jackson writes it, and cannot make one. */
    static final class OneWay {
        private final int number;

        private OneWay(int number, boolean ignored) {
            this.number = number;
        }

        public int getNumber() {
            return number;
        }
    }

    static final class Unwritable {
        public String getText() {
            throw new IllegalStateException("No text");
        }
    }

    private static final GrapevineJson JSON = new GrapevineJson(JsonMapper.shared());

    private static SharedEvent<?> event(String name, Class<?> type) {
        return new SharedEvent<>(name, ParameterizedTypeReference.forType(type));
    }

    private static SharedTypes types(SharedEvent<?>... events) {
        return new SharedTypes(List.of(events), JSON);
    }

    private static PayloadApplicationEvent<?> published(Object event) {
        return new PayloadApplicationEvent<>("source", event);
    }

    @Test
    void twoTypesOfTheSameNameFailTheStartAndAreBothNamed() {
        assertThatIllegalStateException()
                .isThrownBy(() -> types(event("price", Price.class), event("price", Other.class)))
                .withMessageContaining("'price'")
                .withMessageContaining(Price.class.getTypeName())
                .withMessageContaining(Other.class.getTypeName());
    }

    @Test
    void whatCannotBeSharedFailsTheStartAndSaysWhatToDo() {
        assertThatIllegalStateException()
                .isThrownBy(() -> types(event("x", AnyPrice.class)))
                .withMessageContaining("abstract");
        assertThatIllegalStateException()
                .isThrownBy(() -> types(event("x", Old.class)))
                .withMessageContaining("extends ApplicationEvent");
        assertThatIllegalStateException()
                .isThrownBy(() -> types(event("x", Changed.class)))
                .withMessageContaining("SharedEvent");
        assertThatIllegalStateException()
                .isThrownBy(() -> new SharedTypes(List.of(event("x", Price.class)), null))
                .withMessageContaining("Jackson 3");
        assertThat(new SharedTypes(List.of(), null).named("x")).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "two\nlines"})
    void aNameIsPrintable(String name) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> event(name, Price.class))
                .withMessageContaining("1 to 128 printable characters");
    }

    @Test
    void whoPublishesLearnsOfWhatCannotBeWrittenOrNotBeRead() {
        SharedTypes types = types(event("one-way", OneWay.class), event("unwritable", Unwritable.class));
        for (Object event : Stream.of(new OneWay(1, true), new Unwritable(), new OneWay(2, true))
                .toList()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> types.of(published(event)).write(event))
                    .withMessageContaining(event.getClass().getTypeName())
                    .withMessageContaining("cannot be serialized to JSON and deserialized again")
                    .satisfies(
                            error -> assertThat(Throwables.getStackTrace(error)).doesNotContain("No text"));
        }
    }

    @Test
    void whoPublishesLearnsOfAnAnnotationThatWasNotFound() {
        assertThatIllegalStateException()
                .isThrownBy(() -> types().of(published(new PriceChanged("apple", 1))))
                .withMessageContaining("PriceChanged")
                .withMessageContaining("SharedEvent");
        assertThat(types().of(published(new Price("apple", 1)))).isNull();
    }

    @Test
    void anEventThatDoesNotTellItsTypeIsSharedIfThereIsOnlyOne() {
        SharedEvent<Changed<Price>> prices = new SharedEvent<>("prices", new ParameterizedTypeReference<>() {});
        SharedEvent<Changed<Other>> others = new SharedEvent<>("others", new ParameterizedTypeReference<>() {});
        Changed<Price> event = new Changed<>(new Price("apple", 1));

        SharedType alone = types(prices).of(published(event));

        assertThat(alone.read(alone.write(event))).isEqualTo(event);
        assertThatIllegalStateException()
                .isThrownBy(() -> types(prices, others).of(published(event)))
                .withMessageContaining("ResolvableTypeProvider");
    }
}
