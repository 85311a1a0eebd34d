package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Keys, certificates and links that are renewed while nodes run, over loopback. */
@Tag("full")
class LinkRenewalTest extends SecureNodes {

    /** The names that peers have shown in handshakes, on either side. */
    private final Queue<String> shown = new ConcurrentLinkedQueue<>();

    private Grapevine watched(Tls tls, String... seeds) {
        return start(tls.withAdmission((names, member) -> shown.addAll(names)), seeds);
    }

    private static TlsMaterial material(X509Bundle own, X509Bundle... trusted) {
        return Certificates.tls(own, trusted).material();
    }

    /** Publishes and writes as fast as the node takes it, while something else happens. */
    private static final class Traffic {
        private final Topic<String> topic;
        private final ReplicatedMap<String, String> map;
        private final Mono<Void> sent;
        private volatile boolean resting;
        private long last;

        private Traffic(Grapevine from, String name) {
            topic = from.topic(name, Codecs.utf8());
            map = from.map(name, Codecs.utf8());
            sent = Flux.<Long>generate(sink -> {
                        if (resting) {
                            sink.complete();
                        } else {
                            sink.next(++last);
                        }
                    })
                    .concatMap(number -> topic.publish("" + number).then(map.put("k" + number % 1000, "" + number)))
                    .then()
                    .cache();
            sent.subscribe();
        }

        /** Ends it; how many messages there were. */
        private long rest() {
            resting = true;
            sent.block(PATIENCE);
            return last;
        }
    }

    /** What a node is given of such traffic, in order, gaps too. */
    private static List<String> heard(Grapevine by, String name) {
        List<String> heard = Collections.synchronizedList(new ArrayList<>());
        by.topic(name, Codecs.utf8())
                .with(SubscriberOptions.defaults().withBuffer(1 << 20, Overflow.ERROR))
                .deliveries()
                .subscribe(delivery ->
                        heard.add(delivery instanceof Message<String> message ? message.value() : delivery.toString()));
        return heard;
    }

    private static void assertAllIsThere(Traffic traffic, List<String> heard, Grapevine by, String name) {
        long count = traffic.rest();
        await("the last of " + count, () -> heard.contains("" + count));
        assertThat(heard)
                .isEqualTo(Flux.range(1, (int) count)
                        .map(number -> "" + number)
                        .collectList()
                        .block());
        ReplicatedMap<String, String> map = by.map(name, Codecs.utf8());
        await("equal maps", () -> map.snapshot().equals(traffic.map.snapshot()));
    }

    @Test
    void aMemberWithANewCertificateRenewsTheLinksThatItHasDialledWhileEverythingFlows() {
        AtomicReference<TlsMaterial> own = new AtomicReference<>(material(Certificates.signed(ROOT, "all"), ROOT));
        Grapevine first = watched(Certificates.tls(Certificates.signed(ROOT, "all"), ROOT));
        Grapevine second = watched(Tls.of(own::get), address(first));
        awaitSizes(nodes, 2);
        List<String> atFirst = heard(first, "from-second");
        List<String> atSecond = heard(second, "from-first");
        Traffic fromFirst = new Traffic(first, "from-first");
        Traffic fromSecond = new Traffic(second, "from-second");
        await("traffic", () -> atFirst.size() > 100 && atSecond.size() > 100);
        for (String name : List.of("new-1", "new-2")) {
            int before = links.size();
            own.set(material(Certificates.signed(ROOT, "all", name), ROOT));
            await("a renewal on both sides", () -> shown.contains(name) && links.size() == before + 2);
            int heardBefore = atFirst.size();
            await("traffic", () -> atFirst.size() > heardBefore + 100);
        }
        assertAllIsThere(fromFirst, atSecond, second, "from-first");
        assertAllIsThere(fromSecond, atFirst, first, "from-second");
        assertThat(links).as("never without a link").containsOnly(1);
        assertThat(refused).isEmpty();
    }

    @Test
    void aLinkIsRenewedBeforeThePeersCertificateEnds() {
        Instant begin = Instant.now().minusSeconds(43);
        Instant end = begin.plusSeconds(60);
        AtomicReference<TlsMaterial> own =
                new AtomicReference<>(material(Certificates.signed(ROOT, begin, end, "all"), ROOT));
        Grapevine first = watched(Tls.of(own::get));
        watched(Certificates.tls(Certificates.signed(ROOT, "all"), ROOT), address(first));
        awaitSizes(nodes, 2);
        own.set(material(Certificates.signed(ROOT, "all", "new"), ROOT));
        await("the new certificate", () -> shown.contains("new"));
        assertThat(Instant.now()).isBetween(begin.plusSeconds(45), end);
        await("a renewal on both sides", () -> links.size() >= 4);
        assertThat(links).containsOnly(1);
        assertThat(refused).isEmpty();
    }

    @Test
    void aLinkWithoutTlsIsSecuredAsSoonAsThePeerIsTrusted() {
        AtomicReference<TlsMaterial> own =
                new AtomicReference<>(material(Certificates.signed(Certificates.authority("other"), "all"), ROOT));
        Grapevine first = watched(Tls.of(own::get).withMode(Tls.Mode.OPTIONAL));
        Grapevine second = watched(
                Certificates.tls(Certificates.signed(ROOT, "all"), ROOT).withMode(Tls.Mode.OPTIONAL), address(first));
        awaitSizes(nodes, 2);
        await("a link without TLS", () -> plainLinks(first) == 1 && plainLinks(second) == 1);
        own.set(material(Certificates.signed(ROOT, "all"), ROOT));
        await("a link with TLS alone", () -> plainLinks(first) == 0 && plainLinks(second) == 0);
        assertThat(shown).contains("all");
        assertThat(links).as("never without a link").containsOnly(1);
    }

    private static int plainLinks(Grapevine node) {
        return node.currentTls().orElseThrow().plainLinks();
    }

    @Test
    void whoseAuthorityIsNotTrustedAnyMoreLosesItsLinks() {
        X509Bundle old = Certificates.authority("old");
        X509Bundle own = Certificates.signed(ROOT, "all");
        AtomicReference<TlsMaterial> trusting = new AtomicReference<>(material(own, ROOT, old));
        Grapevine first = watched(Tls.of(trusting::get));
        watched(Certificates.tls(Certificates.signed(old, "all"), ROOT), address(first));
        watched(Certificates.tls(own, ROOT, old), address(first));
        awaitSizes(nodes, 3);
        trusting.set(material(own, ROOT));
        await("a refusal", () -> refused.stream()
                .anyMatch(detail -> detail.startsWith(
                        "NOT_TRUSTED the CA of its certificate is no longer trusted; closing the link from /127")));
        assertThat(refused)
                .as("those of the other authority stay")
                .filteredOn(detail -> detail.contains("no longer trusted"))
                .hasSize(1);
    }

    @Test
    void filesThatCannotBeUsedAreWarnedOfOnceAndThoseFromBeforeStayInUse(@TempDir Path folder) throws IOException {
        try (Log log = new Log("dev.grapevine.transport.rsocket.TlsRotator", Level.INFO)) {
            Path certificate = folder.resolve("tls.crt");
            Path key = folder.resolve("tls.key");
            Path trusted = Files.writeString(folder.resolve("ca.crt"), ROOT.getCertificatePEM());
            X509Bundle own = Certificates.signed(ROOT, "all");
            Files.writeString(certificate, own.getCertificatePEM());
            Files.writeString(key, own.getPrivateKeyPEM());
            Grapevine first = watched(Tls.files(certificate, key, trusted));
            Files.writeString(certificate, "certificates: see the wiki");
            await("a warning", () -> !log.lines().isEmpty());
            watched(Certificates.tls(own, ROOT), address(first));
            awaitSizes(nodes, 2);

            X509Bundle next = Certificates.signed(ROOT, "all", "new");
            Files.writeString(key, next.getPrivateKeyPEM());
            Files.writeString(certificate, next.getCertificatePEM());
            await("the new files", () -> log.lines().size() > 1);
            watched(Certificates.tls(own, ROOT), address(first));
            await("the new certificate", () -> shown.contains("new"));
            String node = first.cluster() + "/" + first.self().name();
            assertThat(log.lines())
                    .satisfiesExactly(
                            warning -> assertThat(warning)
                                    .startsWith("[WARN] " + node + ": TLS: " + certificate + " has no PEM block")
                                    .endsWith("Continuing with the previous key and certificates"),
                            news -> assertThat(news)
                                    .startsWith("[INFO] " + node
                                            + ": TLS: new links use the changed certificates: TlsMaterial[CN=all"));
        }
    }
}
