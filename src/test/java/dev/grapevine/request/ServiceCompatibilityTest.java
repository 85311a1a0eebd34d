package dev.grapevine.request;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.test.LoopbackCluster;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/** In release 0.3.0, which is older than the baseline, {@code Service} did not extend {@link RequestService}. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class ServiceCompatibilityTest {

    /** Only the compiler sees this declaration: the class loader asks its parent first. */
    private static final String RELEASED_SERVICE = """
            package dev.grapevine.request;

            import dev.grapevine.membership.Member;
            import java.util.*;
            import java.util.function.Function;
            import org.reactivestreams.Publisher;
            import reactor.core.publisher.*;

            public interface Service<Q, R> {
                String name();
                Mono<Serving> serve(int limit, Function<? super Request<Q>, ? extends Publisher<? extends R>> handler);
                Mono<R> request(Q value);
                Flux<R> stream(Q value);
                Flux<Answer<R>> requestAll(Q value);
                Service<Q, R> with(CallOptions options);
                List<Member> responders();
                Optional<Member> owner(String key);
            }
            """;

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
        String classPath = System.getProperty("java.class.path");
        Path released = Files.writeString(classes.resolve("Service.java"), RELEASED_SERVICE);
        Path source = Files.writeString(classes.resolve("Shouting.java"), SOURCE);
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classPath, released.toString(), source.toString()))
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
