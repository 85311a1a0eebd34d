package dev.grapevine.samples.live;

import java.util.regex.Pattern;
import org.reactivestreams.Publisher;
import org.springframework.http.HttpStatus;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.CrossOrigin;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The page's HTTP API: one event stream and a few commands. Cross-origin requests from localhost are allowed, because
 * each page shows the flag replicas and jobs of all instances side by side.
 */
@RestController
@CrossOrigin(
        originPatterns = {"http://127.0.0.1:[*]", "http://localhost:[*]"},
        methods = {RequestMethod.GET, RequestMethod.PUT, RequestMethod.DELETE})
@RequestMapping("/api")
class LiveController {

    private static final int MAX_AUTHOR = 40;
    private static final int MAX_TEXT = 500;
    private static final int MAX_JOBS = 100;
    private static final Pattern FLAG_NAME = Pattern.compile("[a-z0-9][a-z0-9._-]{0,39}");

    /** A request to publish a chat line. */
    record ChatRequest(String author, String text) {}

    /** A request to set a flag. */
    record FlagRequest(boolean enabled) {}

    /** A request to enqueue jobs. */
    record JobsRequest(int count) {}

    /** A request to isolate this instance or to heal the partition. */
    record LinkRequest(boolean cut) {}

    /** A request to slow down the links of this instance or to restore them. */
    record SpeedRequest(boolean slow) {}

    private final Members members;
    private final Leader leader;
    private final Chat chat;
    private final Flags flags;
    private final Jobs jobs;
    private final LoadMonitor load;
    private final Replica replica;
    private final PartitionSwitch partition;

    LiveController(
            Members members,
            Leader leader,
            Chat chat,
            Flags flags,
            Jobs jobs,
            LoadMonitor load,
            Replica replica,
            PartitionSwitch partition) {
        this.members = members;
        this.leader = leader;
        this.chat = chat;
        this.flags = flags;
        this.jobs = jobs;
        this.load = load;
        this.replica = replica;
        this.partition = partition;
    }

    /** Emits the chat, which resumes after a reconnect, and the current state and all changes of everything else. */
    @GetMapping("/events")
    Flux<ServerSentEvent<?>> events(ServerWebExchange exchange) {
        Flux<ServerSentEvent<?>> state = Flux.merge(
                named("member", members.changes()),
                named("leader", leader.changes()),
                named("load", load.readings()),
                flags.changes().named("flag").events(exchange));
        return chat.lines()
                .named("chat")
                .events(
                        exchange,
                        named("hello", Mono.fromSupplier(members::hello)).concatWith(state));
    }

    private static Flux<ServerSentEvent<?>> named(String event, Publisher<?> data) {
        return Flux.from(data)
                .map(value -> ServerSentEvent.builder(value).event(event).build());
    }

    @PostMapping("/chat")
    @ResponseStatus(HttpStatus.ACCEPTED)
    Mono<Void> send(@RequestBody ChatRequest request) {
        String author = checked("author", request.author(), MAX_AUTHOR);
        return chat.send(author, checked("text", request.text(), MAX_TEXT));
    }

    @PutMapping("/flags/{name}")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    Mono<Void> set(@PathVariable String name, @RequestBody FlagRequest request) {
        return flags.set(checkedFlag(name), request.enabled());
    }

    @DeleteMapping("/flags/{name}")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    Mono<Void> remove(@PathVariable String name) {
        return flags.remove(checkedFlag(name));
    }

    @PostMapping("/jobs")
    @ResponseStatus(HttpStatus.ACCEPTED)
    Mono<Void> enqueue(@RequestBody JobsRequest request) {
        if (request.count() < 1 || request.count() > MAX_JOBS) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST, "count must be 1 to " + MAX_JOBS + ", but was " + request.count());
        }
        return jobs.enqueue(request.count());
    }

    @GetMapping("/replica")
    Replica.View replica() {
        return replica.view();
    }

    @PutMapping("/link")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    Mono<Void> link(@RequestBody LinkRequest link) {
        return link.cut() ? partition.cut() : partition.heal();
    }

    @PutMapping("/speed")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void speed(@RequestBody SpeedRequest request) {
        partition.setSlow(request.slow());
    }

    private static String checked(String field, String value, int maxLength) {
        if (value == null || value.isBlank() || value.length() > maxLength) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST, field + " must have 1 to " + maxLength + " characters");
        }
        return value.strip();
    }

    private static String checkedFlag(String name) {
        if (!FLAG_NAME.matcher(name).matches()) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST,
                    "Flag name must have 1 to 40 lower-case letters, digits, '.', '_' or '-', "
                            + "and start with a letter or digit");
        }
        return name;
    }
}
