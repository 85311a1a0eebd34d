package dev.grapevine.process;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.http.client.HttpClient;

/** An open page of a {@link Deployment}: like a browser, it follows its keys and resumes at whichever instance serves. */
final class DeploymentPage {

    /** A received event. The id is that of the operation that published it, and is empty unless it is a message. */
    record Event(String name, String id, DeployedInstance from, long millis) {

        boolean isReset() {
            return name.equals("reset");
        }
    }

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final WebClient CLIENT = WebClient.builder()
            .clientConnector(new ReactorClientHttpConnector(HttpClient.newConnection()))
            .build();

    final List<String> keys;
    private final List<Event> events = new CopyOnWriteArrayList<>();
    private final AtomicInteger turn;
    private final Disposable connections;
    private volatile String cursor = "";

    /**
     * Opens the page.
     *
     * @param firstInstance the position in the rotation over the serving instances
     * @param timeout how long a proxy lets each connection live
     */
    DeploymentPage(Deployment deployment, List<String> keys, int firstInstance, Duration timeout) {
        this.keys = keys;
        this.turn = new AtomicInteger(firstInstance);
        this.connections = Flux.defer(() -> connect(deployment.serving()))
                .take(timeout)
                .onErrorComplete()
                .then(Mono.delay(RETRY))
                .repeat()
                .subscribe();
    }

    private Flux<?> connect(List<DeployedInstance> serving) {
        if (serving.isEmpty()) {
            return Flux.empty();
        }
        DeployedInstance instance = serving.get(turn.getAndIncrement() % serving.size());
        return CLIENT.get()
                .uri(instance.url + "/notices?keys=" + String.join(",", keys))
                .headers(headers -> {
                    if (!cursor.isEmpty()) {
                        headers.set("Last-Event-ID", cursor);
                    }
                })
                .retrieve()
                .bodyToFlux(new ParameterizedTypeReference<ServerSentEvent<String>>() {})
                .doOnNext(event -> received(event, instance));
    }

    private void received(ServerSentEvent<String> event, DeployedInstance from) {
        if (event.id() == null) {
            return; // a refusal, which has only a retry delay
        }
        String name = event.event() == null ? "message" : event.event();
        events.add(new Event(name, name.equals("message") ? event.data() : "", from, System.currentTimeMillis()));
        cursor = event.id();
    }

    List<Event> events() {
        return List.copyOf(events);
    }

    void close() {
        connections.dispose();
    }

    @Override
    public String toString() {
        return "the page of " + keys;
    }
}
