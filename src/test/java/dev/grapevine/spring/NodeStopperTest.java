package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** When a closing context destroys its executors. */
@NullMarked
@Tag("real-time")
@Tag("ci")
class NodeStopperTest {

    @Test
    void anApplicationThatDoesNotUseTheNodeKeepsSpringsOrder() {
        assertThat(close(start(App.class))).containsExactly("later bean", "executor");
    }

    @Test
    void executorsGoFirstIfABeanHasTheNode() {
        assertThat(close(start(App.class, User.class))).containsExactly("executor", "later bean");
    }

    @Test
    void executorsGoFirstIfAMapWasOpened() {
        ConfigurableApplicationContext context = start(App.class);
        context.getBean(Grapevine.class).map("notes", Codecs.utf8());

        assertThat(close(context)).containsExactly("executor", "later bean");
    }

    private static ConfigurableApplicationContext start(Class<?>... sources) {
        return new SpringApplicationBuilder(sources)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=stopper", "grapevine.bind=127.0.0.1:0")
                .run();
    }

    private static List<String> close(ConfigurableApplicationContext context) {
        try (context) {
            return context.getBean(App.class).destroyed;
        }
    }

    record User(Grapevine grapevine) {}

    record Pool(List<String> destroyed) implements Executor, DisposableBean {

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void destroy() {
            destroyed.add("executor");
        }
    }

    @EnableAutoConfiguration
    static class App {

        final List<String> destroyed = new ArrayList<>();

        @Bean
        Pool executor() {
            return new Pool(destroyed);
        }

        @Bean
        DisposableBean later() {
            return () -> destroyed.add("later bean");
        }
    }
}
