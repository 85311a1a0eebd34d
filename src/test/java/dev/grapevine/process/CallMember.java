package dev.grapevine.process;

import dev.grapevine.AnyRelease;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.process.CallJournal.Event;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestService;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A member with default settings that serves or calls one service and one queue, and keeps a {@link CallJournal}. It
 * reads commands from standard input and answers each with one line. {@code SIGTERM} stops it gracefully. It
 * runs with the latest release too, so it may use only that release's API.
 */
final class CallMember {

    /** The system property with the folder of the journals. */
    static final String JOURNALS = "process.journals";

    /** Makes it a responder and a worker; answers with the milliseconds that this took. */
    static final String SERVE = "!serve";

    /** Starts a continuous load of requests and jobs. */
    static final String LOAD = "!load";

    /** Ends the load; answers when its last request and job have ended. */
    static final String REST = "!rest";

    /** Makes the next job run forever; answers with its id. */
    static final String HOLD = "!hold";

    /** Answers with the names of the members that reply to {@code requestAll}, the responders and the workers. */
    static final String LIST = "!list";

    /** Sends a request to each other member; answers with each name and outcome. */
    static final String ADDRESS = "!address";

    private static final int OPEN_REQUESTS = 32;

    /** Enough to keep every worker at its concurrency. */
    private static final int OPEN_JOBS = 8 * WorkQueue.DEFAULT_CONCURRENCY;

    private static final Duration HANDLING_TIME = Duration.ofMillis(50);
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final List<String> REPLIES = List.of("first", "second", "third");

    private final Grapevine node;
    private final CallJournal journal;
    private final RequestService<String, String> service;
    private final WorkQueue<String> queue;
    private final AtomicBoolean holdsNextJob = new AtomicBoolean();
    private final Mono<Void> load = Mono.when(repeat(this::request, OPEN_REQUESTS), repeat(this::send, OPEN_JOBS))
            .cache();
    private volatile boolean resting;

    private CallMember(Grapevine node, CallJournal journal) {
        this.node = node;
        this.journal = journal;
        service = AnyRelease.service(node, "replies", Codecs.utf8());
        queue = node.queue("jobs", Codecs.utf8());
    }

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        Grapevine node = Grapevine.builder("calls")
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .build();
        CallMember member = new CallMember(node, new CallJournal(Path.of(System.getProperty(JOURNALS)), args[0]));
        node.membership().subscribe(event -> MemberMain.tell(event.type().toString(), event.member()));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> node.stop().block(PATIENCE)));
        node.start().then(node.ready()).block(PATIENCE);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command = input.readLine(); command != null; command = input.readLine()) {
            member.execute(command);
        }
        Runtime.getRuntime().halt(0);
    }

    private void execute(String command) {
        switch (command) {
            case SERVE -> answer(SERVE, millis(Mono.when(service.serve(this::reply), queue.work(this::run))));
            case LOAD -> load.subscribe();
            case REST -> {
                resting = true;
                answer(REST, millis(load));
            }
            case HOLD -> holdsNextJob.set(true);
            case LIST -> answer(LIST, list());
            case ADDRESS -> answer(ADDRESS, addressEach());
            default -> throw new IllegalArgumentException("Unknown command: " + command);
        }
    }

    private void answer(String command, Object answer) {
        MemberMain.tell(command + " " + answer, node.self());
    }

    private static long millis(Mono<Void> action) {
        return action.thenReturn(true).elapsed().block(PATIENCE).getT1();
    }

    private Flux<String> reply(Request<String> request) {
        journal.record(Event.HANDLED, request.value());
        return Flux.fromIterable(REPLIES).map(reply -> request.value() + reply).delaySubscription(HANDLING_TIME);
    }

    private Mono<Long> run(Job<String> job) {
        journal.record(Event.STARTED, job.value());
        if (holdsNextJob.getAndSet(false)) {
            answer(HOLD, job.value());
            return Mono.never();
        }
        return Mono.delay(HANDLING_TIME).doOnNext(tick -> journal.record(Event.FINISHED, job.value()));
    }

    private Flux<Void> repeat(IntFunction<Mono<Void>> call, int concurrency) {
        return Flux.range(1, Integer.MAX_VALUE - 1)
                .takeWhile(number -> !resting)
                .flatMap(call::apply, concurrency);
    }

    /** Alternates between a plain request, a request with a key, and a stream. */
    private Mono<Void> request(int number) {
        String id = node.self().name() + "/" + number;
        journal.record(Event.REQUESTED, id);
        Flux<String> replies =
                switch (number % 3) {
                    case 0 -> service.request(id).flux();
                    case 1 ->
                        service.with(CallOptions.defaults().withKey(id))
                                .request(id)
                                .flux();
                    default -> service.stream(id);
                };
        List<String> expected = REPLIES.stream()
                .limit(number % 3 == 2 ? REPLIES.size() : 1)
                .map(reply -> id + reply)
                .toList();
        return recorded(replies.collectList().filter(expected::equals).single(), Event.ANSWERED, id);
    }

    private Mono<Void> send(int number) {
        String id = node.self().name() + "/" + number;
        journal.record(Event.SENT, id);
        return recorded(queue.send(id), Event.ACKNOWLEDGED, id);
    }

    private Mono<Void> recorded(Mono<?> call, Event success, String id) {
        return call.doOnSuccess(result -> journal.record(success, id))
                .doOnError(error -> journal.record(Event.FAILED, error.toString()))
                .onErrorComplete()
                .then();
    }

    private List<List<String>> list() {
        List<Member> answered = service.requestAll(LIST)
                .map(answer -> answer.member())
                .collectList()
                .block(PATIENCE);
        return List.of(names(answered), names(service.responders()), names(queue.workers()));
    }

    private static List<String> names(List<Member> members) {
        return members.stream().map(Member::name).sorted().toList();
    }

    private List<String> addressEach() {
        return Flux.fromIterable(node.members())
                .filter(member -> !member.equals(node.self()))
                .flatMap(member -> service.with(CallOptions.defaults().withMember(member))
                        .request(ADDRESS)
                        .thenReturn("reply")
                        .onErrorResume(error -> Mono.just(error.getClass().getSimpleName()))
                        .map(outcome -> member.name() + "=" + outcome))
                .collectSortedList()
                .block(PATIENCE);
    }
}
