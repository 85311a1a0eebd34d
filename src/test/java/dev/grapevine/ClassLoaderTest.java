package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Topic;
import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An application that was undeployed leaves no thread behind, which would hold its class loader. */
@Tag("real-time")
@Tag("full")
class ClassLoaderTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** As a web application: with classes of its own, started and stopped by a thread that outlives it. */
    public static final class Application implements Runnable {

        @Override
        public void run() {
            Grapevine first = Grapevine.builder("deployed").bind("127.0.0.1:0").build();
            first.start().block(PATIENCE);
            Grapevine second = Grapevine.builder("deployed")
                    .bind("127.0.0.1:0")
                    .seeds("127.0.0.1:" + first.self().address().port())
                    .build();
            ReplicatedMap<String, String> map = second.map("map", Codecs.utf8());
            Topic<String> topic = second.topic("topic", Codecs.utf8());
            Mono<?> entry = map.changes().next().cache();
            Mono<?> message = topic.messages().next().cache();
            entry.subscribe();
            message.subscribe();
            second.start().block(PATIENCE);
            for (Grapevine node : List.of(first, second)) { // a publisher reaches those that it sees
                node.views().filter(members -> members.size() == 2).blockFirst(PATIENCE);
            }
            first.map("map", Codecs.utf8()).put("key", "value").block(PATIENCE);
            first.topic("topic", Codecs.utf8()).publish("value").block(PATIENCE);
            Mono.when(entry, message).block(PATIENCE);
            second.stop().then(first.stop()).block(PATIENCE);
            Schedulers.shutdownNow();
        }
    }

    @Test
    void noThreadOfAnApplicationThatHasStoppedIsLeft() throws Exception {
        URL[] classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(path ->
                        !path.contains("logback") && !path.contains("spring")) // slow to load, and not of the library
                .map(ClassLoaderTest::url)
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            Class<?> application = loader.loadClass(Application.class.getName());
            Thread caller = new Thread((Runnable) application.getConstructor().newInstance());
            caller.setContextClassLoader(loader);
            AtomicReference<Throwable> failure = new AtomicReference<>();
            caller.setUncaughtExceptionHandler((thread, error) -> failure.set(error));
            caller.start();
            caller.join(PATIENCE.multipliedBy(8).toMillis()); // each step of the application waits by itself
            assertThat(caller.isAlive()).isFalse();
            assertThat(failure).hasNullValue();
            long end = System.nanoTime() + PATIENCE.toNanos();
            while (!threads(loader).isEmpty() && System.nanoTime() < end) {
                Thread.onSpinWait();
            }
            assertThat(threads(loader)).isEmpty();
        }
    }

    private static List<Thread> threads(ClassLoader loader) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getContextClassLoader() == loader
                        || thread.getClass().getClassLoader() == loader)
                .toList();
    }

    private static URL url(String path) {
        try {
            return new File(path).toURI().toURL();
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException(path, e);
        }
    }
}
