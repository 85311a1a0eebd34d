package dev.grapevine.bench;

import com.rabbitmq.client.Channel;
import java.io.IOException;
import reactor.core.publisher.Flux;

/**
 * A classic RabbitMQ queue without persistence or publisher confirms. Workers acknowledge each job, and prefetch as
 * many as {@code --prefetch} says.
 */
class RabbitJobs implements Jobs {

    static final String QUEUE = "load";

    private static final int PREFETCH = Integer.parseInt(Arguments.passed("prefetch", "300"));

    final Channel channel;

    RabbitJobs(Placement placement, Tally tally) throws Exception {
        this(placement, tally, /* durable= */ false);
    }

    RabbitJobs(Placement placement, Tally tally, boolean durable) throws Exception {
        channel = RabbitFanout.factory(placement).newConnection().createChannel();
        channel.queueDeclare(QUEUE, durable, /* exclusive= */ false, /* autoDelete= */ false, null);
        if (!placement.publishesHere()) {
            channel.basicQos(PREFETCH);
            channel.basicConsume(
                    QUEUE,
                    /* autoAck= */ false,
                    (consumer, job) -> {
                        channel.basicAck(job.getEnvelope().getDeliveryTag(), /* multiple= */ false);
                        tally.add(Numbered.number(job.getBody(), 0));
                    },
                    consumer -> {});
        }
    }

    @Override
    public void sendAll(Flux<byte[]> jobs) throws IOException, InterruptedException {
        for (byte[] job : jobs.toIterable()) {
            channel.basicPublish("", QUEUE, null, job);
        }
    }
}
