package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@NullMarked
@Tag("real-time")
class EarlyWriteWarningTest {

    @Test
    void writesDuringTheCreationOfBeansLogOneWarning() {
        assertThat(warnings(node -> {
                    node.map("settings", Codecs.utf8()).put("a", "1").block();
                    node.map("prices", Codecs.utf8()).put("b", "2").block();
                }))
                .singleElement()
                .asString()
                .contains("'settings'", "ApplicationRunner");
    }

    @Test
    void presenceAndLaterWritesLogNothing() {
        assertThat(warnings(node -> node.presence("online", Codecs.utf8(), Codecs.utf8())
                        .enter("ada", "here")
                        .block()))
                .isEmpty();
    }

    private static List<String> warnings(Consumer<Grapevine> early) {
        BeanPostProcessor writer = new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof Grapevine node) {
                    early.accept(node);
                }
                return bean;
            }
        };
        return LogLines.of(EarlyWriteWarning.class.getName(), () -> new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
                .withPropertyValues("grapevine.cluster=early", "grapevine.bind=127.0.0.1:0")
                .withBean(BeanPostProcessor.class, () -> writer)
                .run(context -> context.getBean(Grapevine.class)
                        .map("later", Codecs.utf8())
                        .put("c", "3")
                        .block()));
    }
}
