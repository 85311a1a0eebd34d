package dev.grapevine.spring.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.web.context.reactive.AnnotationConfigReactiveWebApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.context.aot.ContextAotProcessor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.javapoet.ClassName;

@Tag("ci")
@Tag("real-time")
@ExtendWith(OutputCaptureExtension.class)
class FrozenConditionDetectorTest {

    private static final String EXPOSED = "management.endpoints.web.exposure.include=*";

    @TempDir
    Path directory;

    private CapturedOutput output;
    private ApplicationContextInitializer<GenericApplicationContext> generated;

    @BeforeEach
    void capture(CapturedOutput captured) {
        output = captured;
    }

    @Test
    void aPropertyThatWouldAddOrSwitchOffBeansIsReported() throws Exception {
        process();

        assertThat(start()).isEmpty();
        assertThat(start("grapevine.enabled=on", "grapevine.seeds=a:1")).isEmpty();
        for (String property : List.of(
                "grapevine.caches=prices",
                "grapevine.backup.path=backups",
                "grapevine.enabled=false",
                "grapevine.sessions.enabled=true",
                "grapevine.stomp.enabled=true",
                "grapevine.streams.client.enabled='off'",
                "management.health.grapevine.enabled=false",
                "management.endpoint.grapevinetasks.access=unrestricted",
                "management.endpoint.grapevinevoters.access=unrestricted")) {
            assertThat(start(property)).singleElement().asString().contains(property.split("=")[0]);
        }
        assertThat(start(EXPOSED)).isNotEmpty().allMatch(line -> line.contains("management.endpoints.web.exposure"));
    }

    @Test
    void aChangeThatTakesEffectIsNotReported() throws Exception {
        process("grapevine.caches=prices", EXPOSED);

        assertThat(start("grapevine.caches=stock", EXPOSED)).isEmpty();
        assertThat(start("management.metrics.enable.grapevine=false")).isEmpty();
    }

    @Test
    void aNodeThatWasDisabledAtBuildTimeIsReported() throws Exception {
        process("grapevine.enabled=false");

        assertThat(start("grapevine.enabled=false")).isEmpty();
        assertThat(start()).singleElement().asString().contains("'grapevine.enabled' is on");
    }

    @Test
    void anAdapterThatWasEnabledOnlyAtBuildTimeIsReported() throws Exception {
        String sessions = "grapevine.sessions.enabled=true";
        String stomp = "grapevine.stomp.enabled=true";
        process(sessions, stomp);

        assertThat(start(sessions, stomp)).isEmpty();
        assertThat(start(stomp)).singleElement().asString().contains("'grapevine.sessions.enabled' is off");
        assertThat(start(sessions)).singleElement().asString().contains("'grapevine.stomp.enabled' is off");
        assertThat(start(sessions, stomp, "grapevine.enabled=false"))
                .singleElement()
                .asString()
                .contains("'grapevine.enabled' is off");
    }

    /** Evaluates an application's conditions, but generates no code for its beans, which takes long to compile. */
    @SuppressWarnings("unchecked")
    private void process(String... properties) throws Exception {
        try (var application = new AnnotationConfigReactiveWebApplicationContext();
                var empty = new GenericApplicationContext()) {
            TestPropertyValues.of(properties).applyTo(application);
            application.register(App.class);
            application.refreshForAotProcessing(new RuntimeHints());
            empty.getBeanFactory()
                    .registerSingleton(
                            "autoConfigurationReport", ConditionEvaluationReport.get(application.getBeanFactory()));
            var settings = AbstractAotProcessor.Settings.builder()
                    .sourceOutput(directory.resolve("sources"))
                    .resourceOutput(directory.resolve("resources"))
                    .classOutput(directory.resolve("classes"))
                    .groupId("shop")
                    .artifactId("shop")
                    .build();
            ClassName initializer = new ContextAotProcessor(App.class, settings) {
                @Override
                protected GenericApplicationContext prepareApplicationContext(Class<?> type) {
                    return empty;
                }
            }.process();
            compile();
            try (var loader = new URLClassLoader(
                    new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
                generated = (ApplicationContextInitializer<GenericApplicationContext>)
                        loader.loadClass(initializer.reflectionName())
                                .getConstructor()
                                .newInstance();
                start(properties); // loads the generated classes
            }
        }
    }

    private void compile() throws Exception {
        try (Stream<Path> files = Files.walk(directory)) {
            String[] arguments = Stream.concat(
                            Stream.of(
                                    "-proc:none",
                                    "-d",
                                    directory.toString(),
                                    "-cp",
                                    System.getProperty("java.class.path")),
                            files.map(Path::toString).filter(name -> name.endsWith(".java")))
                    .toArray(String[]::new);
            assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                    .isZero();
        }
    }

    /** Returns what the detector logs. */
    private List<String> start(String... properties) {
        int before = output.getAll().length();
        try (var context = new GenericApplicationContext()) {
            TestPropertyValues.of(properties).applyTo(context);
            generated.initialize(context);
            context.refresh();
        }
        return output.getAll()
                .substring(before)
                .lines()
                .filter(line -> line.contains("AOT processing"))
                .toList();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}
}
