package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Topic;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A plain Java or Spring Boot member of {@link ShutdownProcessTest}, with default settings. It exits with its input. */
@NullMarked
final class ShutdownMember {

    static final String SPRING = "process.spring";
    static final String DONE = "!done ";
    static final String STOPPED = "!stopped ";
    static final int ITEMS = 200;

    enum Command {
        SUBSCRIBE,
        BLOCK_HANDLERS,
        PRODUCE,
        PUBLISH_LARGE,
        COUNT
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    private final Grapevine node;
    private final Topic<String> orders;
    private final ReplicatedMap<String, String> accounts;
    private final WorkQueue<String> exports;
    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private final Semaphore blocked = new Semaphore(0);

    private ShutdownMember(Grapevine node) {
        this.node = node;
        orders = node.topic("orders", Codecs.utf8());
        accounts = node.map("accounts", Codecs.utf8());
        exports = node.queue("exports", Codecs.utf8());
    }

    /** Takes a name, an address and a seed. */
    public static void main(String[] args) throws IOException {
        Grapevine node = Boolean.getBoolean(SPRING) ? startSpring(args) : startPlain(args);
        node.ready().block();
        node.membership().subscribe(event -> MemberMain.tell(event.type().toString(), event.member()));
        ShutdownMember member = new ShutdownMember(node);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                MemberMain.tell(DONE + line + member.run(Command.valueOf(line)), node.self());
            }
        } catch (RuntimeException | InterruptedException e) {
            System.out.println("The command failed: " + e);
        }
        Runtime.getRuntime().halt(0);
    }

    private static Grapevine startPlain(String[] args) {
        Grapevine node = Grapevine.builder("shutdown")
                .name(args[0])
                .bind(args[1])
                .seeds(args[2])
                .build();
        stopOnSigterm(node, () -> node.stop().block());
        node.start().block();
        return node;
    }

    /** Without a web server, the time to close the context is Grapevine's. */
    private static Grapevine startSpring(String[] args) {
        var context = SpringApplication.run(
                Application.class,
                "--spring.main.web-application-type=none",
                "--grapevine.cluster=shutdown",
                "--grapevine.name=" + args[0],
                "--grapevine.bind=" + args[1],
                "--grapevine.seeds=" + args[2],
                "--spring.main.register-shutdown-hook=false",
                "--logging.register-shutdown-hook=false");
        Grapevine node = context.getBean(Grapevine.class);
        stopOnSigterm(node, context::close);
        return node;
    }

    private static void stopOnSigterm(Grapevine node, Runnable stop) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            long began = System.nanoTime();
            stop.run();
            MemberMain.tell(STOPPED + Duration.ofNanos(System.nanoTime() - began), node.self());
        }));
    }

    private String run(Command command) throws InterruptedException {
        switch (command) {
            case SUBSCRIBE -> orders.messages().subscribe(message -> received.add(message.value()));
            case BLOCK_HANDLERS -> blockHandlers();
            case PRODUCE ->
                Flux.range(0, ITEMS)
                        .map(i -> "item " + i)
                        .flatMap(item ->
                                Mono.when(orders.publish(item), accounts.put(item, "new"), exports.enqueue(item)))
                        .blockLast();
            case PUBLISH_LARGE ->
                orders.publish("x".repeat(3 << 20))
                        .then(accounts.put("last", "new"))
                        .block();
            case COUNT -> {
                return count();
            }
        }
        return "";
    }

    private void blockHandlers() throws InterruptedException {
        exports.work(job -> block()).then(exports.enqueue("long")).block();
        Topic<String> reports = node.topic("reports", Codecs.utf8());
        reports.handle(message -> block()).subscribe();
        reports.publishAll(Flux.just("first", "second")).block();
        node.leases(Replicas.all())
                .tryRun("lock", lease -> block())
                .onErrorComplete()
                .subscribe();
        WorkQueue<String> mails = node.queue("mails", Codecs.utf8());
        mails.deadLetters().concatMap(letter -> block()).subscribe();
        mails.work(job -> Mono.error(new NonRetryableException("no such address")))
                .block();
        Flux.just("first", "second")
                .flatMap(mail -> mails.send(mail).onErrorComplete())
                .subscribe();
        if (!blocked.tryAcquire(4, 30, TimeUnit.SECONDS)) {
            throw new IllegalStateException("Only " + blocked.availablePermits() + " of 4 handlers have started");
        }
    }

    /** Holds its thread for good, and ignores interrupts. */
    private Mono<Void> block() {
        return Mono.fromRunnable(() -> {
            blocked.release();
            new Semaphore(0).acquireUninterruptibly();
        });
    }

    private String count() {
        Set<String> done = ConcurrentHashMap.newKeySet();
        exports.work(job -> Mono.fromRunnable(() -> done.add(job.value()))).block();
        Flux.interval(Duration.ofMillis(50))
                .take(Duration.ofSeconds(45))
                .takeUntil(tick -> accounts.size() == ITEMS && received.size() == ITEMS && done.size() == ITEMS + 1)
                .blockLast();
        return accounts.size() + " writes, " + received.size() + " messages, " + done.size() + " jobs";
    }
}
