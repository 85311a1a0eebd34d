package dev.grapevine.spring.session;

import static dev.grapevine.spring.session.SimulatedSessions.CONTEXT;
import static dev.grapevine.spring.session.SimulatedSessions.TIMEOUT;
import static dev.grapevine.spring.session.SimulatedSessions.loginAs;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.spring.web.SessionEndFilters;
import dev.grapevine.topic.Topic;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpCookie;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.session.Session;
import org.springframework.session.web.server.session.SpringSessionWebSessionStore;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.session.DefaultWebSessionManager;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** Browser streams of WebFlux requests at member 1, whose sessions end on other members. */
@NullMarked
class SessionStreamsTest {

    private static final Duration SOON = Duration.ofSeconds(2);

    private final SimulatedSessions sessions = SimulatedSessions.start(3, 1);
    private final BrowserStreams streams = new BrowserStreams(
            sessions.cluster.node(1), GrapevineStreamsProperties.defaults(), sessions.cluster.scheduler(1), null);
    private final Topic<String> topic = sessions.cluster.node(1).topic("news", Codecs.utf8());
    private final BrowserStream<String> news = streams.of(topic);

    SessionStreamsTest() {
        streams.start();
        sessions.await(streams.ready());
    }

    /** Returns the end of a response. */
    private CompletableFuture<Void> request(String id, Function<ServerWebExchange, Flux<?>> handler) {
        SpringSessionWebSessionStore<Session> store =
                new SpringSessionWebSessionStore<>(new ReactiveRepository(sessions.store(1), TIMEOUT));
        long now = sessions.cluster.scheduler(1).now(TimeUnit.MILLISECONDS);
        store.setClock(Clock.fixed(Instant.ofEpochMilli(now), ZoneOffset.UTC));
        DefaultWebSessionManager manager = new DefaultWebSessionManager();
        manager.setSessionStore(store);
        ServerWebExchange request = MockServerWebExchange.builder(
                        MockServerHttpRequest.get("/").cookie(new HttpCookie("SESSION", id)))
                .sessionManager(manager)
                .build();
        CompletableFuture<Void> end = SessionEndFilters.of(sessions.store(1))
                .filter(request, exchange -> handler.apply(exchange).then())
                .toFuture();
        sessions.cluster.advance(SOON);
        return end;
    }

    /** Loads the session first, as an authentication does. */
    private CompletableFuture<Void> open(String id, Flux<?> stream) {
        return request(id, exchange -> exchange.getSession().thenMany(stream));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLogoutOrADeletionEndsEveryKindOfStreamOfThatSessionButAnIdChangeDoesNot(boolean isWebFlux) {
        String id = sessions.login(0, "ann");
        BrowserStream<?> flags = streams.of(sessions.cluster.node(1).map("flags", Codecs.utf8()));
        BrowserStream<String> own = streams.keyed(topic, value -> value).select("ann");
        List<CompletableFuture<Void>> ends = Stream.<Flux<?>>of(
                        news.events(""),
                        own.events(""),
                        flags.events(""),
                        news.resume(null),
                        streams.merge(news.named("news"), own.named("own"), flags.named("flags"))
                                .events(""))
                .map(stream -> open(id, stream))
                .toList();
        CompletableFuture<Void> phone = open(sessions.login(0, "ann"), news.events(""));

        String changed = sessions.request(2, id, Session::changeSessionId);
        sessions.cluster.advance(SOON);
        assertThat(ends).noneMatch(CompletableFuture::isDone);
        sessions.logout(0, changed, isWebFlux);
        sessions.cluster.advance(SOON);

        assertThat(ends).allSatisfy(end -> assertThat(end).isCompleted());
        assertThat(phone).isNotDone();
    }

    @Test
    void anOpenStreamDoesNotKeepItsSessionAliveAndEndsAtItsExpiry() {
        String id = sessions.create(0, session -> session.setMaxInactiveInterval(Duration.ofMinutes(1)));
        CompletableFuture<Void> end = open(id, news.events(""));

        sessions.cluster.advance(Duration.ofSeconds(55));
        sessions.request(2, id, session -> {}); // another page extends it by a minute, and a tenth for the lag
        sessions.cluster.advance(Duration.ofSeconds(64));
        assertThat(end).isNotDone();
        sessions.cluster.advance(Duration.ofSeconds(3));

        assertThat(end).isCompleted();
    }

    @Test
    void aStreamDoesNotLoadTheSessionThatItsRequestIgnores() {
        String id = sessions.create(0, session -> session.setMaxInactiveInterval(Duration.ofMinutes(1)));
        sessions.cluster.advance(Duration.ofSeconds(50));

        CompletableFuture<Void> end = request(id, exchange -> news.events(exchange)
                .concatMap(event -> exchange.getResponse().setComplete()));
        sessions.cluster.advance(Duration.ofSeconds(15));

        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
        assertThat(end).isNotDone();
    }

    @ParameterizedTest
    @ValueSource(strings = {"logout", "logout under the same id", "deletion", "id change"})
    void aSessionThatEndsBeforeItsStreamOpensRevealsNothing(String change) {
        String id = sessions.login(0, "ann");
        sessions.await(topic.publish("private"));
        Sinks.Empty<Void> handled = Sinks.empty();
        List<ServerSentEvent<String>> events = new ArrayList<>();
        CompletableFuture<Void> end =
                open(id, handled.asMono().thenMany(news.withRecent(1).events("").doOnNext(events::add)));
        switch (change) {
            case "id change" -> sessions.request(0, id, Session::changeSessionId);
            case "logout under the same id" -> sessions.request(0, id, session -> session.removeAttribute(CONTEXT));
            default -> sessions.logout(0, id, change.equals("logout"));
        }

        handled.tryEmitEmpty().orThrow();
        sessions.cluster.advance(SOON);

        boolean isValid = change.equals("id change");
        assertThat(end).isNotCompletedExceptionally();
        assertThat(end.isDone()).isEqualTo(!isValid);
        assertThat(events.stream().anyMatch(event -> "private".equals(event.data())))
                .isEqualTo(isValid);
    }

    /** A remember-me login under Spring MVC opens a stream before its session is saved. */
    @Test
    void aSessionThatIsSavedAfterItsStreamHasOpenedIsWatched() {
        Session session = sessions.store(1).create(TIMEOUT);
        CompletableFuture<Void> end =
                sessions.store(1).whenEnded(session::getAttribute).toFuture();
        String id = sessions.save(1, session, loginAs("ann"));
        assertThat(end).isNotDone();

        sessions.logout(0, id, false);

        assertThat(end).isCompleted();
    }

    @Test
    void aCancelledWatcherIsRemovedAndAChangeReadsTheSessionOnceForAllOthers() {
        List<String> reads = new ArrayList<>();
        KeyWatchers watchers = new KeyWatchers(key -> {
            reads.add(key);
            return null;
        });
        List<Disposable> open = Stream.generate(
                        () -> watchers.when("key", family -> false).subscribe())
                .limit(50_000)
                .toList();
        reads.clear();

        watchers.onChange("key");
        open.forEach(Disposable::dispose);
        watchers.onChange("key");

        assertThat(reads).hasSize(1);
    }
}
