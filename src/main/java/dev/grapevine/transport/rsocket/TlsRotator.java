package dev.grapevine.transport.rsocket;

import dev.grapevine.tls.TlsMaterial;
import dev.grapevine.transport.rsocket.tls.RenewalSchedule;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import dev.grapevine.transport.rsocket.tls.TlsFailure;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Rotates the TLS material of a bound endpoint. It reloads changed keys and certificates for new links, renews outbound
 * links (including plaintext ones), and closes links whose CA was removed from the trusted CAs. Confined to the event
 * loop, except for blocking work.
 */
final class TlsRotator {

    private static final Logger LOG = LoggerFactory.getLogger(TlsRotator.class);

    /** The interval at which the material is reloaded and the links are checked. */
    private static final Duration PERIOD = Duration.ofSeconds(2);

    /**
     * How long links survive the removal of their CA, so that peers with a certificate from another CA can renew them
     * first.
     */
    private static final Duration TRUST_GRACE = Duration.ofSeconds(10);

    private final RSocketTransport transport;
    private final Supplier<String> node;
    private final Function<RSocketLink, Mono<?>> renewal;
    private final Set<Secured> links = new LinkedHashSet<>();
    private final Set<Plain> plainLinks = new LinkedHashSet<>();
    private String problem = "";
    private String loggedProblem = "";
    private String warned = "";
    private Instant trustCheckDue = Instant.MAX;

    /**
     * Creates a rotator with no links.
     *
     * @param node supplies the prefix of log lines
     * @param renewal opens and emits a replacement for an outbound link
     */
    TlsRotator(RSocketTransport transport, Supplier<String> node, Function<RSocketLink, Mono<?>> renewal) {
        this.transport = transport;
        this.node = node;
        this.renewal = renewal;
    }

    /** A TLS link and its renewal time. */
    private static final class Secured {
        private final RSocketLink link;
        private final TlsSession tls;
        private final Instant since;
        private final Instant due;
        private Instant notBefore = Instant.MIN;

        private Secured(RSocketLink link, Instant now) {
            this.link = link;
            this.tls = link.connection().tls();
            this.since = now;
            double jitter = (link.remote().member().origin().hashCode() & 0xff) / 255.0;
            this.due = RenewalSchedule.next(certificate().getNotBefore().toInstant(), end(), now, jitter);
        }

        private X509Certificate certificate() {
            return tls.chain().get(0);
        }

        private Instant end() {
            return certificate().getNotAfter().toInstant();
        }

        private boolean isDue(TlsCredentials latest, Instant now) {
            boolean isOutdated = tls.security() != latest || !now.isBefore(due);
            return isOutdated && link.dialled() && link.connection().isOpen() && !now.isBefore(notBefore);
        }
    }

    /**
     * An outbound link that fell back to plaintext. The peer may have no TLS, but it may also have been slow or had a
     * wrong certificate, so TLS is retried each time the link's age doubles.
     */
    private static final class Plain {
        private final RSocketLink link;
        private final long since;
        private long dueAfter = PERIOD.toNanos();

        private Plain(RSocketLink link, long now) {
            this.link = link;
            this.since = now;
        }

        private boolean isDue(long now) {
            return now - since >= dueAfter && link.connection().isOpen();
        }
    }

    /** Starts tracking a new link. */
    void add(RSocketLink link) {
        if (link.connection().tls().isSecured()) {
            Secured secured = new Secured(link, transport.wallTime());
            links.add(secured);
            link.connection().end().then(() -> links.remove(secured));
        } else if (link.dialled()) {
            Plain plain = new Plain(link, transport.nanos());
            plainLinks.add(plain);
            link.connection().end().then(() -> plainLinks.remove(plain));
        }
    }

    /** Runs the periodic tasks; never completes. */
    Mono<Void> run() {
        return Mono.when(every(this::reload), every(this::renewLinks));
    }

    private Mono<Void> every(Supplier<Mono<Void>> work) {
        return Mono.delay(PERIOD, transport.scheduler())
                .then(Mono.defer(work))
                .repeat()
                .then();
    }

    private TlsCredentials security() {
        return Objects.requireNonNull(transport.security());
    }

    private Mono<Void> reload() {
        TlsCredentials present = security();
        Instant now = transport.wallTime();
        return transport
                .resolver()
                .onThreads("TLS", () -> present.renewed(now))
                .doOnNext(changed -> {
                    problem = "";
                    loggedProblem = "";
                    changed.ifPresent(this::changed);
                })
                .doOnError(this::unusable)
                .onErrorComplete()
                .then(Mono.fromRunnable(this::warnOfExpiry))
                .then(Mono.defer(this::recheckTrust));
    }

    /** Warns once when this member's certificate or one of its CAs is about to expire, and once when it has expired. */
    private void warnOfExpiry() {
        Instant now = transport.wallTime();
        Instant ends = security().ends();
        if (now.isBefore(security().warnsFrom())) {
            return;
        }
        TlsMaterial own = security().material();
        X509Certificate expiring = own.firstToExpire();
        String which = expiring.equals(own.chain().get(0))
                ? "TLS: the certificate of this member"
                : "TLS: the CA certificate " + expiring.getSubjectX500Principal() + " in this member's chain";
        String warning = now.isBefore(ends)
                ? which + " expires at " + ends + "; peers will then refuse new links"
                : which + " expired at " + ends + "; open links stay, but peers refuse new ones";
        if (!warning.equals(warned)) {
            warned = warning;
            LOG.warn("{}: {}", node.get(), warning);
        }
    }

    private void changed(TlsCredentials fresh) {
        LOG.info("{}: TLS: new links use the changed certificates: {}", node.get(), fresh.material());
        if (!fresh.material().trusted().equals(security().material().trusted())) {
            trustCheckDue = transport.wallTime().plus(TRUST_GRACE);
        }
        // Only warn, because the previous certificate may have been the wrong one. Only an open link proves that peers
        // accepted its names.
        TlsFailure renamed = security().verifier().name(fresh.material().chain().get(0));
        if (renamed != null && fresh.fault().isEmpty() && !links.isEmpty()) {
            LOG.warn("{}: TLS: peers with the previous names refuse this member: {}", node.get(), renamed.detail());
        }
        transport.secure(fresh);
    }

    /**
     * Warns only if the same error occurs twice in a row: files that are replaced one by one are briefly inconsistent.
     */
    private void unusable(Throwable error) {
        String message = String.valueOf(error.getMessage());
        if (message.equals(problem) && !message.equals(loggedProblem)) {
            loggedProblem = message;
            LOG.warn("{}: {}. Continuing with the previous key and certificates", node.get(), message);
        }
        problem = message;
    }

    private Mono<Void> recheckTrust() {
        if (transport.wallTime().isBefore(trustCheckDue)) {
            return Mono.empty();
        }
        trustCheckDue = Instant.MAX;
        TlsCredentials latest = security();
        List<Secured> all = List.copyOf(links);
        return transport
                .resolver()
                .onThreads("TLS", () -> all.stream()
                        .filter(link -> !latest.verifier().trusts(link.tls.chain(), link.since))
                        .toList())
                .doOnNext(distrusted -> distrusted.forEach(link -> link.tls.revokeTrust()))
                .then();
    }

    /** Renews the links one at a time, so that most of them are undisturbed at any moment. */
    private Mono<Void> renewLinks() {
        return Flux.fromIterable(List.copyOf(links))
                .concatMap(this::renew)
                .thenMany(Flux.defer(() -> Flux.fromIterable(List.copyOf(plainLinks))))
                .concatMap(this::secure)
                .then();
    }

    private Mono<Void> renew(Secured old) {
        if (!old.isDue(security(), transport.wallTime())) {
            return Mono.empty();
        }
        // If the old link is still open at the retry time, the replacement failed or has closed.
        return renew(old.link, () -> old.notBefore = RenewalSchedule.afterFailure(old.end(), transport.wallTime()));
    }

    private Mono<Void> secure(Plain old) {
        return old.isDue(transport.nanos())
                ? renew(old.link, () -> old.dueAfter = 2 * (transport.nanos() - old.since))
                : Mono.empty();
    }

    private Mono<Void> renew(RSocketLink old, Runnable afterwards) {
        return renewal.apply(old)
                .doOnError(error -> LOG.debug(
                        "Failed to renew the link to {}; keeping the existing one: {}",
                        old.remote().member(),
                        error.getMessage()))
                .onErrorComplete()
                .doOnTerminate(afterwards)
                .then();
    }
}
