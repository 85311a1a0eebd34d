package dev.grapevine.samples.live;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.netty.http.client.HttpClient;

/**
 * Two pages behind proxies lose their instance twice, while numbered messages are published. One uses a plain
 * {@code EventSource}, the other Grapevine's client. The steps build on each other.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class StreamFailoverTest {

    private static final Path LOGS = Path.of("target", "failover-logs");
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final Duration STARTUP = Duration.ofMinutes(3);
    private static final List<String> INSTANCES = List.of("first", "second", "third");

    /** The messages take these forms in turn. */
    private static final List<String> PAYLOADS = List.of(
            "#",
            " # after a space",
            "   #\n  indented\n ",
            "#\rcarriage return\r",
            "#\r\n\r\n both\r\r\n",
            "#\n\nevent: x\ndata: forged\n\n",
            "#\r\revent: reset\rdata:\r\r",
            "\n#\nid: forged\nretry: 999999\n",
            ": # is no comment",
            "",
            "# \u2028 \u0085 \0 é 🍇");

    private static final String PLAIN_CLIENT = """
            function connect(url, handlers) {
              const source = new EventSource(url);
              for (const [name, handle] of Object.entries(handlers)) source.addEventListener(name, event => handle(event.data));
            }
            """;

    private static final String MODULE_CLIENT = "const {connect} = await import('/grapevine/client.js');";

    private static final String RECORDER = """
            window.received = {};
            for (const topic of ['numbers', 'ticks']) {
              const events = received[topic] = {message: [], reset: [], heartbeat: [], x: []};
              connect('/' + topic, Object.fromEntries(Object.keys(events).map(name => [name, data => events[name].push(data)])));
            }
            """;

    private final Map<String, Process> processes = new HashMap<>();
    private final AtomicInteger published = new AtomicInteger();
    private final Disposable.Swap publishing = Disposables.swap();
    private Grapevine publisher;
    private ChromeDriver browser;
    private Page plain;
    private Page module;

    @BeforeAll
    void openBothPagesOnTheFirstInstanceAndPublish() throws IOException {
        Chromium.assumeInstalled();
        Files.createDirectories(LOGS);
        publisher =
                Grapevine.builder(NumbersApplication.NAME).bind("127.0.0.1:0").build();
        publisher.start().block(SOON);
        for (String name : INSTANCES) {
            processes.put(
                    name,
                    NumbersApplication.start(name, publisher.self().address().toString(), log(name)));
        }
        browser = Chromium.start();
        INSTANCES.forEach(this::awaitServing);
        plain = new Page("EventSource", PLAIN_CLIENT);
        module = new Page("Grapevine's client", MODULE_CLIENT);

        Topic<String> numbers = publisher.topic("numbers", Codecs.utf8());
        publishing.update(Flux.interval(Duration.ofMillis(20))
                .onBackpressureDrop()
                .concatMap(
                        tick -> numbers.publish(payload(published.get()))
                                .doOnSuccess(done -> published.incrementAndGet()),
                        1)
                .subscribe());
    }

    @AfterAll
    void close() {
        publishing.dispose();
        processes.values().forEach(Process::destroyForcibly);
        if (browser != null) {
            browser.quit();
        }
        for (Page page : new Page[] {plain, module}) {
            if (page != null) {
                page.proxy.close();
            }
        }
        if (publisher != null) {
            publisher.stop().block(SOON);
        }
    }

    @Test
    @Order(1)
    void lineBreaksAndLeadingSpacesArriveAsDataAndForgeNoEvent() {
        assertEveryNumberArrivesOnce(0);
    }

    @Test
    @Order(2)
    void aGracefulStopLosesNothingAndIsNotDelayedByTheStreams() throws InterruptedException {
        failOver("first", "second", StreamFailoverTest::stopGracefully);

        assertThat(log("first")).content().contains("Graceful shutdown complete");
        assertEveryNumberArrivesOnce(0);
        assertEveryTickArrivesOnce(List.of("second", "third"), 0);
    }

    /** Nobody can tell whether the instance had just published its first number. */
    @Test
    @Order(3)
    @Tag("full")
    void aKillLosesNothingAndResetsEachTopicOnce() throws InterruptedException {
        failOver("second", "third", Process::destroyForcibly);

        assertEveryTickArrivesOnce(List.of("third"), 1);
        assertEveryNumberArrivesOnce(1);
    }

    /** On Windows {@code destroy()} kills, but the end of the input makes the instance exit. */
    private static void stopGracefully(Process process) {
        if (process.supportsNormalTermination()) {
            process.toHandle().destroy();
        } else {
            assertThatCode(process.getOutputStream()::close).doesNotThrowAnyException();
        }
    }

    /** Ends an instance, and lets the pages reach the next only after they have missed every kind of payload. */
    private void failOver(String from, String to, Consumer<Process> end) throws InterruptedException {
        plain.proxy.hold(); // an EventSource gives up on a 502
        end.accept(processes.get(from));
        assertThat(processes.get(from).waitFor(20, TimeUnit.SECONDS))
                .as("has exited well before Spring's shutdown timeout of 30 s")
                .isTrue();
        int missed = awaitMoreNumbers();
        await().untilAsserted(() -> assertThat(module.proxy.failedPaths()).contains("/numbers", "/ticks"));

        for (Page page : List.of(plain, module)) {
            assertThat(page.received("numbers", "message")).hasSizeLessThan(missed - PAYLOADS.size());
            page.proxy.routeTo(port(to).orElseThrow());
        }
    }

    private int awaitMoreNumbers() {
        int count = published.get() + 2 * PAYLOADS.size();
        await().until(() -> published.get() >= count);
        return count;
    }

    private void assertEveryNumberArrivesOnce(int resets) {
        for (Page page : List.of(plain, module)) {
            await().until(() -> page.received("numbers", "reset").size() >= resets);
            page.awaitNumbers(published.get()); // the replay
            page.awaitNumbers(awaitMoreNumbers()); // and what follows it
            List<String> received = page.received("numbers", "message");
            assertThat(received)
                    .as(page.name)
                    .containsExactlyElementsOf(IntStream.range(0, received.size())
                            .mapToObj(number -> payload(number).replaceAll("\r\n?", "\n"))
                            .toList());
            assertThat(page.received("numbers", "reset")).as(page.name).hasSize(resets);
            assertThat(page.received("numbers", "x")).as(page.name).isEmpty();
        }
    }

    private void assertEveryTickArrivesOnce(List<String> running, int resets) {
        for (Page page : List.of(plain, module)) {
            await().until(() -> page.received("ticks", "reset").size() >= resets);
            Map<String, List<Integer>> before = page.ticks();
            await().until(() -> running.stream()
                    .allMatch(name ->
                            page.ticks().get(name).size() > before.get(name).size()));
            assertThat(page.ticks()).as(page.name).containsOnlyKeys(INSTANCES).allSatisfy((name, ticks) -> assertThat(
                            ticks)
                    .isEqualTo(IntStream.range(ticks.get(0), ticks.get(0) + ticks.size())
                            .boxed()
                            .toList()));
            assertThat(page.received("ticks", "reset")).as(page.name).hasSize(resets);
        }
    }

    private static String payload(int number) {
        return PAYLOADS.get(number % PAYLOADS.size()).replace("#", Integer.toString(number));
    }

    private void awaitServing(String name) {
        await().atMost(STARTUP).alias(name + " to start; see " + log(name)).until(() -> port(name)
                .isPresent());
        String url = "http://127.0.0.1:" + port(name).orElseThrow() + "/ticks";
        assertThat(HttpClient.newConnection()
                        .get()
                        .uri(url)
                        .responseContent()
                        .asString()
                        .blockFirst(SOON))
                .isNotNull();
    }

    private Optional<Integer> port(String name) {
        return publisher.members().stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .map(member -> member.metadata().get("http.port"))
                .map(Integer::valueOf);
    }

    private static Path log(String name) {
        return LOGS.resolve(name + ".log");
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(SOON).pollDelay(Duration.ZERO).pollInSameThread();
    }

    /** A tab that records both topics, behind a proxy of its own. */
    private final class Page {
        final String name;
        final LoadBalancer proxy = new LoadBalancer();
        private final String tab;

        Page(String name, String client) {
            this.name = name;
            proxy.routeTo(port("first").orElseThrow());
            tab = browser.switchTo().newWindow(WindowType.TAB).getWindowHandle();
            browser.get(proxy.url() + "/page");
            browser.executeScript("return (async () => {" + client + "\n" + RECORDER + "})()");
            await().until(() -> !received("numbers", "heartbeat").isEmpty() && ticks().size() == INSTANCES.size());
        }

        /** Returns the data of the events with a name. */
        List<String> received(String topic, String event) {
            browser.switchTo().window(tab);
            List<?> data = (List<?>) browser.executeScript("return received[arguments[0]][arguments[1]]", topic, event);
            return data.stream().map(String.class::cast).toList();
        }

        void awaitNumbers(int count) {
            await().alias(name + " to receive " + count + " numbers")
                    .until(() -> received("numbers", "message").size() >= count);
        }

        /** Returns the tick numbers of each instance. */
        Map<String, List<Integer>> ticks() {
            return received("ticks", "message").stream()
                    .map(tick -> tick.split(" "))
                    .collect(groupingBy(tick -> tick[0], mapping(tick -> Integer.valueOf(tick[1]), toList())));
        }
    }
}
