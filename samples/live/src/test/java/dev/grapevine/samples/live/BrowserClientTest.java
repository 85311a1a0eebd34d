package dev.grapevine.samples.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.samples.live.ScriptedServer.Exchange;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.MergedStream;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.chrome.ChromeDriver;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Profile;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;

/** The library's JavaScript client in Chromium, with real HTTP and the virtual time of {@code client-harness.js}. */
class BrowserClientTest {

    private static final String NAME = "browser-client";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String HEARTBEAT = "id:c0\nevent:heartbeat\nretry:700\ndata:null\n\n";

    private static ConfigurableApplicationContext app;
    private static ChromeDriver browser;

    private final ScriptedServer server = new ScriptedServer();

    @BeforeAll
    static void startApplicationAndBrowser() {
        Chromium.assumeInstalled();
        app = new SpringApplicationBuilder(App.class)
                .profiles(NAME)
                .properties(
                        "spring.config.name=" + NAME,
                        "spring.application.name=" + NAME,
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "grapevine.bind=127.0.0.1:0")
                .run();
        browser = Chromium.start();
    }

    @AfterAll
    static void stopApplicationAndBrowser() {
        if (browser != null) {
            browser.quit();
        }
        if (app != null) {
            app.close();
        }
    }

    @BeforeEach
    void openPage() {
        browser.get("http://127.0.0.1:" + app.getEnvironment().getProperty("local.server.port") + "/page");
        browser.executeScript("window.url = arguments[0]; return import('/harness.js').then(() => {})", server.url());
    }

    @AfterEach
    void closeAndExpectNoErrors() {
        try (server) {
            run("window.connection?.close()");
            assertThat(list("errors")).isEmpty();
        }
    }

    @Test
    void mergedStreamsOfARealApplicationStartAtARenderedCursorAndResume() {
        App real = app.getBean(App.class);
        real.stock.put("apple", new Item(3)).block(TIMEOUT);
        String cursor = real.merged.cursor().block(TIMEOUT);
        real.news.publish(" 1\n\"é\"").block(TIMEOUT);
        browser.executeScript("""
                url = '/events';
                window.handlers = {
                  news: record('news'),
                  orders: json(order => log.push(`order ${order.count}`)),
                  ...mapHandlers(map => window.stock = JSON.stringify([...map]), 'stock')
                };
                start(handlers, {cursor: arguments[0]})""", cursor);
        expect("open", "news  1\n\"é\"");
        awaitValue("window.stock", "[[\"apple\",{\"count\":3}]]");
        real.orders.publish(new Item(1)).block(TIMEOUT);
        expect("order 1");
        real.stock.remove("apple").block(TIMEOUT);
        awaitValue("stock", "[]");

        run("connection.close()");
        real.orders.publish(new Item(2)).block(TIMEOUT);
        real.stock.put("pear", new Item(4)).block(TIMEOUT);
        run("start(handlers, {cursor: connection.cursor})");

        expect("closed", "open", "order 2");
        awaitValue("stock", "[[\"pear\",{\"count\":4}]]");
        real.news.publish("last").block(TIMEOUT);
        expect("news last");
    }

    @Test
    void eventsAreParsedAlikeInOneChunkAndByteByByte() throws Exception {
        String text =
                "data:é🍇\r\ndata\r\ndata:  b:\u2028\r\n\r\n:c\nevent: x\rid: 7\rdata:\r\rid:\0\nretry:x\ndata:z\n\n";
        String[] events = {"message é🍇\n\n b:\u2028", "x ", "message z"};
        Exchange exchange = open("{x: record('x')}");

        exchange.send(text);
        expect(events);
        for (byte single : text.getBytes(UTF_8)) {
            sendChunk(exchange, new byte[] {single});
        }
        expect(events);

        assertThat(value("connection.cursor")).isEqualTo("7");
    }

    @Test
    void namedEventsReachTheirOwnHandlersAndOnlyJsonHandlersParse() throws Exception {
        Exchange exchange = open("{chat: json(line => log.push(line.text)), 'chat-reset': record('gap')}");

        exchange.send("event:chat\ndata:{\"text\":\"hi\"}\n\nevent:__proto__\ndata:1\n\n"
                + "event:chat-reset\ndata:null\n\ndata:\"007\"\n\n");

        expect("hi", "gap null", "message \"007\"");
    }

    @Test
    void theStartCursorIsSentUntilAnEventReplacesIt() throws Exception {
        run("start({}, {cursor: 'rendered'})");
        server.accept().respond(503, Map.of());
        expect("reconnecting");
        Exchange second = retry();
        assertThat(second.header("Last-Event-ID")).isEqualTo("rendered");
        assertThat(second.header("Accept")).isEqualTo("text/event-stream");

        second.stream("id:a=1.b=2\ndata:with id\n\ndata:without\n\n").end();

        expect("open", "message with id", "message without", "reconnecting");
        assertThat(retry().header("Last-Event-ID")).isEqualTo("a=1.b=2");
    }

    @Test
    void anEventThatIsCutOffIsDroppedAndDoesNotAdvanceTheCursor() throws Exception {
        Exchange first = open("{}");
        sendChunk(first, "id:c1\ndata:first line\ndata:sec".getBytes(UTF_8));
        first.abort();
        expect("reconnecting");
        Exchange second = retry();
        assertThat(second.header("Last-Event-ID")).isEqualTo("c0");

        second.stream("id:c1\ndata:whole\n\nid:c2\ndata:no blank line\n").end();

        expect("open", "message whole", "reconnecting");
        assertThat(retry().header("Last-Event-ID")).isEqualTo("c1");
    }

    @Test
    void theBackoffDoublesUpToItsLimitAndHasJitter() throws Exception {
        run("start()");
        List<Object> delays = new ArrayList<>();
        Exchange exchange = server.accept();
        for (int status : List.of(502, 503, 404, 429, 500, 504)) {
            exchange.respond(status, Map.of("Content-Type", "text/html"));
            expect("reconnecting");
            assertThat(value("cause")).isEqualTo("The server responded with status " + status);
            delays.addAll(list("delays()"));
            exchange = retry();
        }
        assertThat(delays).containsExactly(1000L, 2000L, 4000L, 8000L, 15_000L, 15_000L);

        run("random = 0.5");
        exchange.abort();

        expect("reconnecting");
        assertThat(list("delays()")).containsExactly(22_500L);
    }

    @Test
    void maxBackoffLimitsTheDelay() throws Exception {
        run("start({}, {maxBackoff: 3000})");
        server.accept().abort();
        expect("reconnecting");

        retry().abort();

        expect("reconnecting");
        assertThat(list("delays()")).containsExactly(1500L);
    }

    @Test
    void onlyConnectionsThatLastResetTheBackoff() throws Exception {
        run("start()");
        List<Object> delays = new ArrayList<>();
        Exchange exchange = server.accept();
        for (int lifetime : List.of(0, 4999, 15_000, 15_000, 15_000, 0)) {
            exchange.stream(HEARTBEAT);
            expect("open");
            run("advance(" + lifetime + ")");
            exchange.abort();
            expect("reconnecting");
            delays.addAll(list("delays()"));
            exchange = retry();
        }

        assertThat(delays).containsExactly(1000L, 2000L, 700L, 700L, 700L, 1000L);
    }

    @Test
    void aRefusalDoesNotOpenTheConnectionAndItsRetryIsHonoured() throws Exception {
        run("start()");

        server.accept().stream("retry:12000\n:too many clients\n\n").end();

        expect("reconnecting");
        assertThat(list("delays()")).containsExactly(12_000L);
        retry().stream(HEARTBEAT).end();
        expect("open", "reconnecting");
        assertThat(list("delays()")).containsExactly(2000L);
    }

    @Test
    void comingOnlineSkipsTheBackoffButLeavesAnOpenConnectionAlone() throws Exception {
        Exchange first = open("{}");
        run("advance(1); dispatchEvent(new Event('online'))");
        assertThat(list("delays()")).containsExactly(39_999L);
        first.abort();
        expect("reconnecting");

        run("dispatchEvent(new Event('online'))");

        server.accept().stream(HEARTBEAT);
        expect("open");
    }

    @Test
    void aPageInTheBackForwardCacheHoldsNoConnectionAndResumesWhenItReturns() throws Exception {
        Exchange first = open("{}");

        browser.get(browser.getCurrentUrl() + "?next");
        first.awaitDisconnect();
        browser.navigate().back();

        Exchange second = server.accept();
        assertThat(second.header("Last-Event-ID")).isEqualTo("c0");
        second.stream("data:1\n\n");
        expect("reconnecting", "open", "message 1");
    }

    @Test
    void theClientNeedsNoneOfTheGlobalFunctionsThatNodeLacks() throws Exception {
        run("""
                window.addEventListener = window.removeEventListener = window.reportError = undefined;
                console.error = error => log.push(`logged ${error.message}`);
                start({bad: fail('handler')})""");

        server.accept().stream("event:bad\ndata:1\n\ndata:2\n\n");

        expect("open", "logged handler", "message 2");
        run("connection.close()");
        expect("closed");
    }

    @Test
    void theWatchdogReplacesAConnectionThatHasGoneSilent() throws Exception {
        Exchange first = open("{}");
        run("advance(39_999)");
        sendChunk(first, ":still here\n\n".getBytes(UTF_8));
        run("advance(39_999)");
        expect();

        run("advance(1)");

        expect("reconnecting");
        assertThat(value("cause")).isEqualTo("The server was silent for 40000 ms");
        first.awaitDisconnect();
        assertThat(retry().header("Last-Event-ID")).isEqualTo("c0");
    }

    @Test
    void theWatchdogAbandonsARequestWithoutAResponse() throws Exception {
        run("start({}, {silence: 5000})");
        Exchange unanswered = server.accept();

        run("advance(5000)");

        expect("reconnecting");
        unanswered.awaitDisconnect();
        retry().stream(HEARTBEAT);
        expect("open");
    }

    @Test
    void closeEndsTheRequestAndDropsTheRestOfTheChunk() throws Exception {
        Exchange exchange = open("{last: () => connection.close()}");

        exchange.send("id:c1\nevent:last\ndata:1\n\nid:c2\ndata:2\n\n");

        exchange.awaitDisconnect();
        expect("closed");
        assertThat(value("connection.cursor")).isEqualTo("c1");
        assertClosedForGood();
    }

    @Test
    void closeCancelsAPendingReconnect() throws Exception {
        open("{}").end();
        expect("reconnecting");

        run("connection.close(); connection.close()");

        expect("closed");
        assertClosedForGood();
    }

    @ParameterizedTest
    @CsvSource({
        "401, Content-Type, application/json, unauthorized",
        "403, Content-Type, text/html, forbidden",
        "302, Location, /login, redirect",
        "200, Content-Type, text/html, not-a-stream",
        "204, Cache-Control, no-store, no-content"
    })
    void aFinalResponseStopsTheClientAndTellsThePage(int status, String header, String value, String reason)
            throws Exception {
        open("{}").end();
        expect("reconnecting");

        retry().respond(status, Map.of(header, value));

        expect("closed", "stop " + reason);
        assertClosedForGood();
    }

    @Test
    void eachAttemptAsksForFreshHeadersAndSurvivesTheirFailure() throws Exception {
        run("""
                const tokens = [() => 'first', fail('no token'), () => new Promise(() => {}), () => 'second'];
                start({}, {headers: async () => ({Authorization: `Bearer ${await tokens.shift()()}`})})""");
        Exchange first = server.accept();
        assertThat(first.header("Authorization")).isEqualTo("Bearer first");
        first.abort();
        expect("reconnecting");

        run("advance(delays()[0])");
        expect("reconnecting");
        assertThat(value("cause")).isEqualTo("no token");
        run("advance(delays()[0]); advance(40_000)");
        expect("reconnecting");

        assertThat(retry().header("Authorization")).isEqualTo("Bearer second");
    }

    @Test
    void cookiesGoToAnotherOriginOnlyWithCredentials() throws Exception {
        run("document.cookie = 'session=ada'; start()");
        assertThat(server.accept().header("Cookie")).isNull();

        run("connection.close(); start({}, {credentials: 'include', headers: {Authorization: 'fixed'}})");

        Exchange exchange = server.accept();
        assertThat(exchange.header("Cookie")).isEqualTo("session=ada");
        assertThat(exchange.header("Authorization")).isEqualTo("fixed");
    }

    @Test
    void callbacksThatThrowAreReportedAndTheStreamContinuesAfterTheirEvents() throws Exception {
        run("start({bad: fail('handler')}, {onState: fail('onState')})");

        Exchange exchange = server.accept().stream("id:c1\nevent:bad\ndata:1\n\ndata:2\n\n");

        expect("message 2");
        assertThat(list("errors.splice(0)")).containsExactly("onState", "handler");
        exchange.end();
        awaitValue("connection.state", "reconnecting");
        assertThat(retry().header("Last-Event-ID")).isEqualTo("c1");
        run("connection.close()");
        assertThat(list("errors.splice(0)")).containsExactly("onState", "onState");
    }

    @Test
    void aMapShowsOnlyCompleteSnapshots() throws Exception {
        Exchange first = open("mapHandlers(map => log.push([...window.shown = map].join(' ')))");
        String snapshot = "event:snapshot\ndata:null\n\n";
        String synced = "event:synced\ndata:null\n\n";
        first.send(snapshot + entry("'a'", "1") + entry("'b'", "2") + synced);
        first.end();
        expect("a,1 b,2", "reconnecting");

        retry().stream(snapshot + entry("'c'", "3")).end();
        expect("open", "reconnecting");
        assertThat(value("[...shown].join(' ')")).isEqualTo("a,1 b,2");

        retry().stream(snapshot + entry("'b'", "4") + synced);
        expect("open", "b,4");
    }

    @Test
    void aMapAppliesChangesToObjectKeysAndKeepsFalsyValues() throws Exception {
        Exchange exchange =
                open("mapHandlers((map, change) => log.push(`${map.size} ${change?.key} ${change?.value}`))");

        exchange.send("event:snapshot\ndata:null\n\nevent:synced\ndata:null\n\n"
                + entry("{'id':1}", "0")
                + entry("{'id':1}", "false")
                + entry("{'id':1}", "null"));

        expect("0 undefined undefined", "1 {\"id\":1} 0", "1 {\"id\":1} false", "0 {\"id\":1} undefined");
    }

    @Test
    void anInvalidOptionFailsImmediately() {
        assertThat(value("(() => { try { start({}, {silence: '40s'}) } catch (error) { return error.message } })()"))
                .isEqualTo("silence must be a positive number of milliseconds, but was 40s");
    }

    private static String entry(String key, String value) {
        return "data:{\"key\":" + key.replace('\'', '"') + ",\"value\":" + value + "}\n\n";
    }

    /** Connects, and answers with a heartbeat. */
    private Exchange open(String handlers) throws InterruptedException {
        run("start(" + handlers + ")");
        assertThat(value("connection.state")).isEqualTo("connecting");
        Exchange exchange = server.accept().stream(HEARTBEAT);
        expect("open");
        return exchange;
    }

    /** Lets the backoff pass, and returns the request that follows. */
    private Exchange retry() throws InterruptedException {
        run("advance(delays()[0])");
        return server.accept();
    }

    /** Waits until the client has read the bytes, which resets its watchdog. */
    private static void sendChunk(Exchange exchange, byte[] bytes) {
        Object timers = value("timersSet");
        exchange.send(bytes);
        awaitValue("timersSet > " + timers, true);
    }

    /** Every attempt sets a timer, so none is running or planned. */
    private static void assertClosedForGood() {
        run("['online', 'pageshow'].forEach(name => dispatchEvent(new PageTransitionEvent(name, {persisted: true})))");
        assertThat(list("delays()")).isEmpty();
        assertThat(value("connection.state")).isEqualTo("closed");
    }

    /** Asserts what the page has been told since the last call. */
    private static void expect(String... entries) {
        await().untilAsserted(() -> assertThat(list("log")).hasSizeGreaterThanOrEqualTo(entries.length));
        assertThat(list("log.splice(0)")).isEqualTo(List.of(entries));
    }

    private static void awaitValue(String expression, Object expected) {
        await().untilAsserted(() -> assertThat(value(expression)).as(expression).isEqualTo(expected));
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread();
    }

    private static void run(String script) {
        browser.executeScript(script);
    }

    private static Object value(String expression) {
        return browser.executeScript("return " + expression);
    }

    private static List<Object> list(String expression) {
        return new ArrayList<>((List<?>) value(expression));
    }

    record Item(int count) {}

    /** Serves the page and one real stream. The profile hides it from the sample's component scan. */
    @Profile(NAME)
    @EnableAutoConfiguration
    @RestController
    static class App {
        private final Topic<String> news;
        private final ReplicatedMap<String, Item> stock;
        private final Topic<Item> orders;
        private final MergedStream merged;

        App(Grapevine grapevine, GrapevineJson json, BrowserStreams streams) {
            news = grapevine.topic("news", Codecs.utf8());
            stock = grapevine.map("stock", json.codec(Item.class));
            orders = grapevine.topic("orders", json.codec(Item.class));
            merged = streams.merge(
                    streams.of(news).named("news"),
                    streams.of(orders).named("orders"),
                    streams.of(stock).named("stock"));
        }

        @GetMapping(path = "/page", produces = MediaType.TEXT_HTML_VALUE)
        String page() {
            return "<!doctype html><title>Client</title>";
        }

        @GetMapping(path = "/harness.js", produces = "text/javascript")
        Resource harness() {
            return new ClassPathResource("client-harness.js");
        }

        @GetMapping("/events")
        Flux<ServerSentEvent<?>> events(ServerWebExchange exchange) {
            return merged.events(exchange);
        }
    }
}
