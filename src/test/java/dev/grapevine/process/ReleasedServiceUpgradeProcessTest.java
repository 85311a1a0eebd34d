package dev.grapevine.process;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.Grapevine;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.test.LoopbackCluster;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/** The methods of {@code Service} have moved to {@link RequestService} since the release. */
@NullMarked
class ReleasedServiceUpgradeProcessTest {

    private static final String SOURCE = """
            import dev.grapevine.Grapevine;
            import dev.grapevine.codec.Codecs;
            import dev.grapevine.membership.Member;
            import dev.grapevine.request.*;
            import java.util.*;
            import java.util.function.Function;
            import org.reactivestreams.Publisher;
            import reactor.core.publisher.*;

            public record Shouting(Service<String, String> delegate) implements Service<String, String> {
                public Shouting(Grapevine node) { this(node.service("echo", Codecs.utf8(), Codecs.utf8())); }
                public String name() { return delegate.name(); }
                public Mono<Serving> serve(int limit, Function<? super Request<String>, ? extends Publisher<? extends String>> handler) {
                    return delegate.serve(limit, handler);
                }
                public Mono<String> request(String value) { return delegate.request(value).map(String::toUpperCase); }
                public Flux<String> stream(String value) { return delegate.stream(value); }
                public Flux<Answer<String>> requestAll(String value) { return delegate.requestAll(value); }
                public Service<String, String> with(CallOptions options) { return new Shouting(delegate.with(options)); }
                public List<Member> responders() { return delegate.responders(); }
                public Optional<Member> owner(String key) { return delegate.owner(key); }
            }
            """;

    @Test
    @SuppressWarnings("unchecked")
    void aClassCompiledAgainstTheReleaseImplementsAndCallsAService(@TempDir Path classes) throws Exception {
        Path jar = Path.of(System.getProperty("grapevine.released.jars", ""), "grapevine.jar");
        assumeTrue(Files.exists(jar), "The released version was not built");
        String classPath = jar + File.pathSeparator + System.getProperty("java.class.path");
        Path source = Files.writeString(classes.resolve("Shouting.java"), SOURCE);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classPath, source.toString()))
                .isZero();

        try (LoopbackCluster cluster = LoopbackCluster.start(1);
                var loader = new URLClassLoader(
                        new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            var service = (RequestService<String, String>)
                    loader.loadClass("Shouting").getConstructor(Grapevine.class).newInstance(cluster.node(0));
            service.serve(request -> Mono.just(request.value())).block(PATIENCE);

            assertThat(service.with(CallOptions.defaults()).request("ping").block(PATIENCE))
                    .isEqualTo("PING");
        }
    }
}
