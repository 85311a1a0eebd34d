package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.WorkQueue;
import java.io.IOException;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** An enqueued job runs at least once: it waits for a worker, outlives its sender, and is retried if it fails. */
public final class Jobs {

    public static void main(String[] args) {
        try (Grapevine alice = start("alice");
                Grapevine bob = start("bob", alice.self().address().toString())) {
            // enqueue() completes when a second member has the job.
            mails(alice).enqueue("welcome").block();
            mails(alice).enqueue("invoice").block();
            mails(alice)
                    .enqueue("reminder", JobOptions.defaults().withDelay(Duration.ofSeconds(2)))
                    .block();
            alice.stop().block();
            System.out.println("alice has enqueued three mails and stopped");

            // bob runs one job at a time. It is done when its Mono completes, and is retried after a backoff otherwise.
            Sinks.Many<String> sent = Sinks.many().replay().all();
            mails(bob)
                    .work(1, job -> send(job).doOnSuccess(done -> sent.tryEmitNext(job.value())))
                    .block();
            sent.asFlux().take(3).blockLast();
        }
    }

    private static WorkQueue<String> mails(Grapevine node) {
        return node.queue("mails", Codecs.utf8());
    }

    /** Stands in for a mail server that rejects the first attempt to send the invoice. */
    private static Mono<Void> send(Job<String> job) {
        if (job.value().equals("invoice") && job.attempt() == 1) {
            System.out.printf("bob fails to send %s in attempt %d%n", job.value(), job.attempt());
            return Mono.error(new IOException("The mail server is busy"));
        }
        return Mono.fromRunnable(() -> System.out.printf("bob sends %s in attempt %d%n", job.value(), job.attempt()));
    }

    /** Starts a node on a free port, and waits until it has joined its seeds and holds their state. */
    private static Grapevine start(String name, String... seeds) {
        Grapevine node = Grapevine.builder("basics")
                .name(name)
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .build();
        node.start().then(node.ready()).block();
        return node;
    }
}
