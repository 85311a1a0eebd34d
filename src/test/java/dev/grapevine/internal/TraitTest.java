package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class TraitTest {

    @ParameterizedTest
    @CsvSource({
        "grapevine.cache.users, INTERNAL HIDDEN_FROM_PATTERNS BYPASSES_ZONE_RELAYS REPORTS_INTERRUPTED_SHUTDOWN",
        "grapevine.cache.spring.stomp, INTERNAL HIDDEN_FROM_PATTERNS",
        "spring.events, HIDDEN_FROM_PATTERNS",
        "spring.events.orders, ''",
        "grapevine.leases, ''"
    })
    void aTopicHasTheTraitsOfItsNameOrElseOfItsPrefix(String topic, String expected) {
        assertThat(traits(trait -> trait.appliesToTopic(topic))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "grapevine.leases, INTERNAL ESSENTIAL CONFIRMS_WITHOUT_DISK BOOKKEEPING",
        "grapevine.once, INTERNAL",
        "grapevine.cache.users, INTERNAL",
        "vertx.nodes, INTERNAL ESSENTIAL",
        "vertx.orders, ''",
        "spring.events, ''"
    })
    void aStoreHasTheTraitsOfItsNameOrElseOfItsPrefix(String store, String expected) {
        assertThat(traits(trait -> trait.appliesToStore(store))).isEqualTo(expected);
    }

    private static String traits(Predicate<Trait> applies) {
        return Stream.of(Trait.values()).filter(applies).map(Trait::name).collect(Collectors.joining(" "));
    }
}
