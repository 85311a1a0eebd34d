package dev.grapevine.samples.live;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Competes for the leadership, and reports the leader that this instance knows. */
@Component
class Leader {

    private static final Logger LOG = LoggerFactory.getLogger(Leader.class);
    private static final String LEASE = "demo";

    /** The leader as sent to the page. Both fields are empty if this instance knows none. */
    record View(String id, String name) {

        static final View NONE = new View("", "");
    }

    private final Leases leases;

    Leader(Leases leases) {
        this.leases = leases;
    }

    /** The subscription needs no disposal: it ends, and releases the lease, when the node leaves. */
    @EventListener(ApplicationReadyEvent.class)
    void compete() {
        leases.lead(LEASE, Leader::work)
                .subscribe(null, failure -> LOG.error("Failed to lead; this instance no longer competes", failure));
    }

    /** Stands in for work that only one instance may do. It is cancelled when the lease is lost. */
    private static Mono<Void> work(Lease lease) {
        LOG.info("Leading with token {}", lease.token());
        return Mono.<Void>never().doOnCancel(() -> LOG.info("No longer leading"));
    }

    /** Emits the current leader, then every change. */
    Flux<View> changes() {
        return leases.holders(LEASE)
                .map(holder -> holder.map(member -> new View(member.id().toString(), member.name()))
                        .orElse(View.NONE));
    }
}
