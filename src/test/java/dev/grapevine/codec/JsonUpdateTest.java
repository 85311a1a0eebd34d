package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonPOJOBuilder;

/** An update keeps the fields that its version does not know. Here they are all named {@code x}. */
@NullMarked
@SuppressWarnings("UnusedMethod") // called by Jackson
class JsonUpdateTest {

    record Line(String sku) {}

    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Cart(
            int count,
            @Nullable Line gift,
            @Nullable List<Line> lines,
            @Nullable Map<String, Line> saved) {}

    private static <T> String update(Class<T> type, String stored, UnaryOperator<T> change) {
        Codec<T> codec = JsonCodec.of(type);
        Bytes bytes = Bytes.utf8(stored.replace('\'', '"'));
        return codec.encodeUpdate(bytes, change.apply(codec.decode(bytes)))
                .utf8()
                .replace('"', '\'');
    }

    private static String withLines(String stored, String... skus) {
        List<Line> lines = Stream.of(skus).map(Line::new).toList();
        return update(Cart.class, "{'count':0,'lines':" + stored + "}", cart -> new Cart(0, null, lines, null))
                .replaceAll(".*'lines':(.*)}", "$1");
    }

    @Test
    void unknownFieldsAreKeptExactlyAtAnyDepth() {
        String unknown = "'x':{'a':[1.10,-0.0,1e400,12345678901234567890.123456789,null,true,'1']}";

        assertThat(update(
                        Cart.class,
                        "{'count':1," + unknown + ",'gift':{'sku':'a','x':2},'saved':{'k':{'sku':'b','x':3}}}",
                        cart -> new Cart(2, new Line("c"), null, Map.of("k", new Line("d")))))
                .isEqualTo("{" + unknown + ",'count':2,'gift':{'x':2,'sku':'c'},'saved':{'k':{'x':3,'sku':'d'}}}");
    }

    @Test
    void whatIsRemovedTakesItsUnknownFieldsAlong() {
        assertThat(update(
                        Cart.class,
                        "{'count':1,'gift':{'sku':'a','x':2},'saved':{'k':{'sku':'b','x':3}}}",
                        cart -> new Cart(1, null, null, Map.of("other", new Line("b")))))
                .isEqualTo("{'count':1,'saved':{'other':{'sku':'b'}}}");
    }

    @Test
    void anElementKeepsThemByItsKnownFieldsAndNeverByPosition() {
        assertThat(withLines("[{'sku':'a','x':1},{'sku':'b','x':2},{'sku':'c','x':3}]", "new", "c", "a", "a"))
                .isEqualTo("[{'sku':'new'},{'sku':'c','x':3},{'sku':'a','x':1},{'sku':'a'}]");
    }

    @Test
    void elementsThatLookAlikeKeepThemUnlessItIsUnclearWhichWasRemoved() {
        String twins = "[{'sku':'a','x':1},{'sku':'a','x':2}]";

        assertThat(withLines(twins, "b", "a", "a")).isEqualTo("[{'sku':'b'},{'sku':'a','x':1},{'sku':'a','x':2}]");
        assertThat(withLines(twins, "a")).isEqualTo("[{'sku':'a'}]");
        assertThat(withLines(twins.replace('2', '1'), "a")).isEqualTo("[{'sku':'a','x':1}]");
    }

    record Renamed(
            @JsonAlias("name") String fullName,
            @JsonAlias("old") Line line) {}

    record Named(@Nullable String name, int logins) {}

    @Test
    void anAliasIsNotUnknown() {
        assertThat(update(
                        Renamed.class,
                        "{'name':'Ann','old':{'sku':'a','name':'Ann'}}",
                        old -> new Renamed("Bob", old.line())))
                .doesNotContain("old")
                .startsWith("{'fullName':'Bob','line':{'sku':'a'");
    }

    @Test
    void theNewNameOfAFieldWinsUntilTheOldVersionChangesThatField() {
        UnaryOperator<Named> login = old -> new Named(old.name(), old.logins() + 1);
        String counted = update(Named.class, "{'fullName':'Ann','logins':0}", login);
        String renamed = update(Named.class, counted, old -> new Named("Bob", 1));

        assertThat(List.of(counted, update(Named.class, counted, login), renamed, update(Named.class, renamed, login)))
                .extracting(json -> JsonCodec.of(Renamed.class)
                        .decode(Bytes.utf8(json.replace('\'', '"')))
                        .fullName())
                .containsExactly("Ann", "Ann", "Bob", "Bob");
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Payment {}

    record Card(int cents) implements Payment {}

    record Cash(int cents) implements Payment {}

    record Wrapped(
            @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY)
            Payment payment) {}

    @Test
    void onlyTheSameSubtypeKeepsThem() {
        String stored = "{'@type':'Card','cents':1,'x':1}";

        assertThat(update(Payment.class, stored, old -> new Card(2))).isEqualTo("{'@type':'Card','x':1,'cents':2}");
        assertThat(update(Payment.class, stored, old -> new Cash(1))).isEqualTo("{'@type':'Cash','cents':1}");
        assertThat(update(Wrapped.class, "{'payment':['Card',{'cents':1,'x':1}]}", old -> new Wrapped(new Card(2))))
                .isEqualTo("{'payment':['Card',{'x':1,'cents':2}]}");
    }

    @JsonIgnoreProperties(ignoreUnknown = true, value = "dropped")
    static final class Bean {
        public int count;
    }

    @JsonDeserialize(builder = Built.Builder.class)
    record Built(int count) {
        @JsonPOJOBuilder(withPrefix = "")
        static final class Builder {
            private int count;

            Builder count(int value) {
                count = value;
                return this;
            }

            Built build() {
                return new Built(count);
            }
        }
    }

    record Flat(int count, @JsonUnwrapped Line line) {}

    @Test
    void beansBuildersAndUnwrappedObjectsKeepThem() {
        assertThat(update(Bean.class, "{'count':1,'x':1,'dropped':1}", bean -> {
                    bean.count++;
                    return bean;
                }))
                .isEqualTo("{'x':1,'count':2}");
        assertThat(update(Built.class, "{'count':1,'x':1}", old -> new Built(2)))
                .isEqualTo("{'x':1,'count':2}");
        assertThat(update(Flat.class, "{'count':1,'sku':'a','x':1}", old -> new Flat(2, old.line())))
                .isEqualTo("{'sku':'a','x':1,'count':2}");
    }

    record Beans(Set<Bean> beans) {}

    @SuppressWarnings("NonApiType") // its order is the point
    record Recent(LinkedHashSet<String> pages) {}

    @Test
    void anUnchangedValueKeepsItsBytesButANewOrderIsAChange() {
        List<String> beans = new ArrayList<>();
        for (int count = 0; count < 10; count++) {
            beans.add("{'count':" + count + "}");
        }
        String stored = "{'beans':" + beans + "}";

        assertThat(update(Beans.class, stored, same -> same)).isEqualTo(stored);
        assertThat(update(
                        Recent.class, "{'pages':['a','b']}", old -> new Recent(new LinkedHashSet<>(List.of("b", "a")))))
                .isEqualTo("{'pages':['b','a']}");
    }
}
