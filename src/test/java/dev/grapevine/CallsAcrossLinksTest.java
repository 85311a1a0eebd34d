package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.RequestService;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import io.netty.pkitesting.X509Bundle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Requests, streams and jobs in both directions survive the replacement of their link. */
@Tag("full")
class CallsAcrossLinksTest extends SecureNodes {

    private final BlockingHandler blocking = new BlockingHandler();
    private final AtomicInteger jobsSent = new AtomicInteger();
    private final AtomicInteger jobsRun = new AtomicInteger();
    private volatile boolean resting;

    @Test
    void callsInFlightSurviveTheRenewalOfACertificate() {
        AtomicReference<TlsMaterial> own = new AtomicReference<>(signedBy(ROOT));
        Grapevine first = start(Certificates.tls(Certificates.signed(ROOT, "all"), ROOT));
        Grapevine second = start(Tls.of(own::get), address(first));

        assertCallsSurvive(first, second, () -> {
            for (int renewal = 0; renewal < TestScale.size(1, 3); renewal++) {
                int before = links.size();
                own.set(signedBy(ROOT));
                await("a renewal on both sides", () -> links.size() >= before + 2);
            }
        });
    }

    @Test
    void callsInFlightSurviveTheReplacementOfAPlainLinkByASecureOne() {
        AtomicReference<TlsMaterial> own = new AtomicReference<>(signedBy(Certificates.authority("other")));
        Grapevine first = start(Tls.of(own::get).withMode(Tls.Mode.OPTIONAL));
        Grapevine second = start(
                Certificates.tls(Certificates.signed(ROOT, "all"), ROOT).withMode(Tls.Mode.OPTIONAL), address(first));
        await("a plain link", () -> plainLinks(first) == 1 && plainLinks(second) == 1);

        assertCallsSurvive(first, second, () -> {
            own.set(signedBy(ROOT));
            await("only a secure link", () -> plainLinks(first) == 0 && plainLinks(second) == 0);
        });
    }

    private void assertCallsSurvive(Grapevine first, Grapevine second, Runnable replaceLink) {
        awaitSizes(nodes, 2);
        CompletableFuture<Void> calls =
                Mono.when(traffic(first, second), traffic(second, first)).toFuture();
        blocking.awaitBlocked(4);
        replaceLink.run();
        int before = jobsRun.get();
        await("traffic on the new link", () -> jobsRun.get() > before + 1_000 || calls.isDone());
        resting = true;
        blocking.release();

        assertThat(calls).succeedsWithin(PATIENCE);
        assertThat(jobsRun).hasValue(jobsSent.get());
        assertThat(refused).allMatch(detail -> detail.startsWith("NOT_TRUSTED"));
    }

    /** One stream and one job that stay open, and continuous requests, replies and jobs. Fails if any of them does. */
    private Mono<Void> traffic(Grapevine from, Grapevine to) {
        String name = to.self().id().toString();
        service(to, name).serve(request -> reply(request.value())).block(PATIENCE);
        queue(to, name)
                .work(job -> {
                    jobsRun.incrementAndGet();
                    return reply(job.value());
                })
                .block(PATIENCE);
        RequestService<String, String> service = service(from, name);
        Function<String, Mono<Void>> send =
                job -> queue(from, name).send(job).doOnSubscribe(subscription -> jobsSent.incrementAndGet());
        return Mono.when(
                service.stream("block").single(),
                send.apply("block"),
                service.stream("count").index().doOnNext(reply -> assertThat(reply.getT2())
                        .isEqualTo("" + reply.getT1())),
                numbers()
                        .flatMap(
                                value -> service.request(value)
                                        .filter(value::equals)
                                        .single(),
                                32),
                numbers().flatMap(send, 32));
    }

    private Flux<String> reply(String request) {
        return switch (request) {
            case "block" -> blocking.handle(request).flux();
            case "count" -> numbers();
            default -> Flux.just(request);
        };
    }

    private Flux<String> numbers() {
        return Flux.range(0, Integer.MAX_VALUE).takeWhile(number -> !resting).map(String::valueOf);
    }

    private static TlsMaterial signedBy(X509Bundle authority) {
        return Certificates.tls(Certificates.signed(authority, "all"), ROOT).material();
    }

    private static int plainLinks(Grapevine node) {
        return node.currentTls().orElseThrow().plainLinks();
    }

    private static RequestService<String, String> service(Grapevine node, String name) {
        return node.service(name, Codecs.utf8(), Codecs.utf8());
    }

    private static WorkQueue<String> queue(Grapevine node, String name) {
        return node.queue(name, Codecs.utf8());
    }
}
