package dev.grapevine.faultcost;

import dev.grapevine.AnyRelease;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** What one member runs, on default options. Each call carries its id, which the receivers report to the log. */
@NullMarked
final class Application {

    /** The rows of older releases were recorded without atomic maps, whose calls would change their other figures. */
    static final List<Column> CALLS = Stream.of(Column.values())
            .filter(column -> column.isCall() && (column != Column.ATOMIC_MAPS || Release.TRACKS_VOTERS))
            .toList();

    private final Grapevine node;
    private final CallLog log;
    private final Topic<String> events;
    private final ReplicatedMap<String, String> settings;
    private final ReplicatedMap<String, String> carts;
    private final RequestService<String, String> prices;
    private final WorkQueue<String> mails;
    private final Leases leases;
    private final RateLimiter limiter;

    Application(int member, Grapevine node, Replicas leaseRule, CallLog log) {
        this.node = node;
        this.log = log;
        events = node.topic("events", Codecs.utf8());
        settings = node.map("settings", Codecs.utf8());
        carts = node.map("carts", Codecs.utf8()).withReadYourWrites();
        prices = AnyRelease.service(node, "prices", Codecs.utf8());
        mails = node.queue("mails", Codecs.utf8());
        leases = node.leases(leaseRule);
        limiter = node.rateLimiter("api", RateLimit.of(100, Duration.ofMinutes(1)));
        events.messages().subscribe(message -> log.reach(message.value(), member));
        settings.changes().subscribe(change -> log.reach(change.key(), member));
    }

    void serve() {
        prices.serve(request -> Mono.just("42")).subscribe();
        mails.work(job -> Mono.fromRunnable(() -> log.reach(job.value(), CallLog.ANY_WORKER)))
                .subscribe();
    }

    /** Makes one call. The {@code reader} checks a write with read-your-writes. */
    Mono<?> call(Column column, String id, Application reader) {
        return switch (column) {
            case MESSAGES -> events.publish(id);
            case WRITES -> settings.put(id, "value");
            case READ_YOUR_WRITES -> carts.put(id, "value").then(reader.read(id).single());
            case REQUESTS -> prices.with(CallOptions.defaults().withKey(id)).request(id);
            case JOBS -> mails.enqueue(id);
            case LOCKS -> leases.run(id, Duration.ofSeconds(5), lease -> Mono.just(id));
            case ATOMIC_MAPS -> node.atomicMap("stock", Codecs.utf8()).update(id, absent -> "value");
            case LIMITER -> limiter.tryAcquire(id);
            default -> throw new IllegalArgumentException(column + " is no call");
        };
    }

    Mono<String> read(String key) {
        return Release.HAS_GET_LATEST ? carts.getLatest(key) : Mono.fromSupplier(() -> carts.get(key));
    }
}
