package dev.grapevine.samples.live;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.topic.Topic;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.BufferOverflowStrategy;
import reactor.core.publisher.Flux;

/** Publishes this instance's load to a topic every second, and collects the readings of all instances. */
@Component
class LoadMonitor implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(LoadMonitor.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** About a minute of readings from four instances, so that a new page starts with full charts. */
    private static final int HISTORY_SIZE = 240;

    /**
     * The message published to the topic: one sample of the publishing process.
     *
     * @param process the CPU load of this process since the previous reading, 0 to 1
     * @param machine the CPU load of the whole machine, 0 to 1
     * @param heapUsed the used heap in bytes
     * @param heapMax the maximum heap in bytes
     * @param threads the number of live threads
     * @param at the time of the reading in epoch milliseconds
     */
    record Reading(double process, double machine, long heapUsed, long heapMax, int threads, long at) {}

    /** A reading as sent to the page. */
    record View(String member, Reading reading) {}

    private final OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private final Topic<Reading> topic;
    private final Flux<View> readings;
    private final Map<MemberId, Long> delays = new ConcurrentHashMap<>();
    private final Disposable.Swap publishing = Disposables.swap();
    private final Disposable.Swap listening = Disposables.swap();

    LoadMonitor(Grapevine grapevine, GrapevineJson json) {
        this.topic = grapevine.topic("load", json.codec(Reading.class));
        this.readings = topic.messages()
                .doOnNext(message -> {
                    // All instances run on one host, and so share a clock.
                    delays.put(
                            message.publisher().id(),
                            System.currentTimeMillis() - message.value().at());
                    delays.keySet()
                            .retainAll(
                                    grapevine.members().stream().map(Member::id).toList());
                })
                .map(message -> new View(message.publisher().id().toString(), message.value()))
                .replay(HISTORY_SIZE)
                .autoConnect(0, listening::update);
    }

    /** Emits the recent readings of all instances, then each new one. */
    Flux<View> readings() {
        return readings.onBackpressureBuffer(HISTORY_SIZE, BufferOverflowStrategy.DROP_OLDEST);
    }

    /** Returns the milliseconds that a member's latest reading took to arrive. */
    Optional<Long> delayFrom(Member member) {
        return Optional.ofNullable(delays.get(member.id()));
    }

    @EventListener(ApplicationReadyEvent.class)
    void begin() {
        Flux<Reading> own = Flux.interval(INTERVAL).onBackpressureDrop().map(tick -> read());
        publishing.update(topic.publishAll(own)
                .subscribe(
                        done -> {},
                        failure -> LOG.error("Failed to publish load readings; publishing has stopped", failure)));
    }

    private Reading read() {
        Runtime runtime = Runtime.getRuntime();
        return new Reading(
                Math.max(0, system.getProcessCpuLoad()), // negative while the system has no reading yet
                Math.max(0, system.getCpuLoad()),
                runtime.totalMemory() - runtime.freeMemory(),
                runtime.maxMemory(),
                ManagementFactory.getThreadMXBean().getThreadCount(),
                System.currentTimeMillis());
    }

    @EventListener(ContextClosedEvent.class)
    void end() {
        publishing.dispose();
    }

    @Override
    public void destroy() {
        listening.dispose();
    }
}
