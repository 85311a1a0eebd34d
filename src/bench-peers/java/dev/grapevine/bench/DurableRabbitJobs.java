package dev.grapevine.bench;

import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import reactor.core.publisher.Flux;

/**
 * A durable classic RabbitMQ queue with persistent messages. The sender uses asynchronous publisher confirms, and has up
 * to {@link CallHost#IN_FLIGHT} unconfirmed messages.
 */
final class DurableRabbitJobs extends RabbitJobs {

    private final Semaphore window = new Semaphore(CallHost.IN_FLIGHT);
    private final NavigableSet<Long> unconfirmed = new ConcurrentSkipListSet<>();

    DurableRabbitJobs(Placement placement, Tally tally) throws Exception {
        super(placement, tally, /* durable= */ true);
        if (placement.publishesHere()) {
            channel.confirmSelect();
            channel.addConfirmListener(this::settle, this::settle);
        }
    }

    private void settle(long sequence, boolean multiple) {
        Set<Long> settled = unconfirmed.subSet(multiple ? 0 : sequence, true, sequence, true);
        int count = settled.size();
        settled.clear();
        window.release(count);
    }

    @Override
    public void sendAll(Flux<byte[]> jobs) throws IOException, InterruptedException {
        for (byte[] job : jobs.toIterable()) {
            window.acquire();
            unconfirmed.add(channel.getNextPublishSeqNo());
            channel.basicPublish("", QUEUE, MessageProperties.MINIMAL_PERSISTENT_BASIC, job);
        }
        channel.waitForConfirmsOrDie();
    }
}
