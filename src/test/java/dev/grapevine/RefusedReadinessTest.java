package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** Refusals over real TLS connections keep a starting node unready. */
@Tag("ci")
class RefusedReadinessTest extends SecureNodes {

    @Test
    void tlsFailuresHoldBackTheDiallerButNotTheNodeItDials() {
        Grapevine first = start(named("orders"));
        assertRefused(start(null, address(first)), "without TLS");
        assertRefused(start(named("stock"), address(first)), "its certificate is for");
        var stranger = Certificates.signed(Certificates.authority("stranger"), "orders");
        assertRefused(start(Certificates.tls(stranger, ROOT), address(first)), "certificate");
        first.ready().block(PATIENCE);
    }

    @Test
    void aNodeThatRequiresTlsFromAPlainClusterStopsWithoutBecomingReady() {
        Grapevine node = start(named("orders"), address(start(null)));
        assertRefused(node, "TLS");
        node.stop().block(PATIENCE);
        StepVerifier.create(node.ready())
                .expectErrorMessage("The node has stopped")
                .verify(PATIENCE);
    }

    @Test
    void aNodeSyncsOnceTheAdmissionRuleAcceptsIt() {
        AtomicBoolean admitted = new AtomicBoolean();
        Grapevine first = start(named("orders").withAdmission((names, member) -> admitted.get()));
        first.map("m", Codecs.utf8()).put("k", "v").block(PATIENCE);
        Grapevine second = start(named("orders"), address(first));
        assertRefused(second, "rejected by the admission rule");
        admitted.set(true);
        second.ready().block(PATIENCE);
        assertThat(second.map("m", Codecs.utf8()).get("k")).isEqualTo("v");
        assertThat(second.members()).hasSize(2);
    }

    private static Tls named(String name) {
        return Certificates.tls(Certificates.signed(ROOT, name), ROOT);
    }

    private static void assertRefused(Grapevine node, String reason) {
        InitialSync filling = Flux.interval(Duration.ofMillis(10))
                .map(tick -> node.initialSync())
                .filter(now -> now.isReady() || !now.refusals().isEmpty())
                .blockFirst(PATIENCE);
        assertThat(filling.refusals()).singleElement().asString().contains("NOT_TRUSTED", reason);
    }
}
