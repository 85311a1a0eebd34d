package dev.grapevine.samples.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

class ExampleFlagsTest {

    @Test
    void theExamplesOfTheFirstRunDoNotUndoLaterChanges(@TempDir Path folder) throws Exception {
        Path data = folder.resolve("data");
        try (ConfigurableApplicationContext first = run(data)) {
            Flags flags = first.getBean(Flags.class);
            assertThat(flags.snapshot()).containsOnlyKeys("beta-search", "dark-mode", "new-checkout");
            flags.set("dark-mode", true).then(flags.remove("beta-search")).block();
        }

        try (ConfigurableApplicationContext second = run(data)) {
            Flags flags = second.getBean(Flags.class);
            assertThat(flags.snapshot()).containsOnlyKeys("dark-mode", "new-checkout");
            assertThat(flags.snapshot().get("dark-mode").enabled()).isTrue();
        }
    }

    /** The steps of {@link LiveCluster}, with one instance. */
    private static ConfigurableApplicationContext run(Path data) throws Exception {
        ExampleFlags examples = new ExampleFlags(data);
        ConfigurableApplicationContext context = SpringApplication.run(
                LiveApplication.class,
                "--server.port=0",
                "--grapevine.seeds=",
                "--grapevine.maps.ready-grace-period=0s",
                "--grapevine.storage.path=" + data.resolve("solo"));
        examples.addTo("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/");
        return context;
    }
}
