package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.RSocketTransport;
import dev.grapevine.wire.Hello;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A node beside a peer that is older than the previous release. */
@Tag("real-time")
class OldPeerTest {

    private static final int OLD_VERSION = Hello.MIN_PROTOCOL_VERSION - 1;

    private final GrapevineBuilder current = Grapevine.builder("old-peer").bind("127.0.0.1:0");
    private final GrapevineBuilder old = Grapevine.builder("old-peer")
            .bind("127.0.0.1:0")
            .transport(new OldTransport(RSocketTransport.create(LinkLimits.defaults(), "old")));

    @Test
    void aMemberThatRefusesAnOldPeerNamesTheReleaseToUpgradeThrough() {
        assertThat(logOfRefusal(old, current))
                .filteredOn(line -> line.contains("refused a connection from"))
                .singleElement()
                .asString()
                .contains("versions 1 to 7", "through 0.9.0");
    }

    @Test
    void aMemberThatDialsAnOldPeerNamesTheReleaseToUpgradeThrough() {
        assertThat(logOfRefusal(current, old))
                .anySatisfy(line -> assertThat(line).contains("incompatible protocol versions", "through 0.9.0"));
    }

    /** The advice that an old member adds names its own oldest release, so the refusal must carry the right one. */
    @Test
    void anOldPeerLearnsFromTheRefusalWhichReleaseItNeeds() {
        assertThat(logOfRefusal(old, current))
                .anySatisfy(line -> assertThat(line).contains("versions 1 to 7, and must first be upgraded to 0.9.0"));
    }

    private static List<String> logOfRefusal(GrapevineBuilder dialling, GrapevineBuilder accepting) {
        Grapevine seed = accepting.build();
        seed.start().block(PATIENCE);
        Grapevine joiner = dialling.seeds(seed.self().address().toString()).build();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.grapevine.runtime.node.NodeLog");
        Level level = logger.getLevel();
        logger.setLevel(Level.WARN);
        return LogLines.of(logger.getName(), () -> {
            try {
                joiner.start().block(PATIENCE);
                Await.until(
                        "the joiner is refused",
                        () -> joiner.initialSync().toString().contains("incompatible"));
                assertThat(seed.members()).hasSize(1);
                assertThat(joiner.members()).hasSize(1);
            } finally {
                logger.setLevel(level);
                Mono.when(joiner.stop(), seed.stop()).block(PATIENCE);
            }
        });
    }

    private record OldTransport(Transport delegate) implements Transport {

        @Override
        public Mono<Endpoint> bind(Address address, Handshake handshake) {
            return delegate.bind(address, new OldHandshake(handshake));
        }

        @Override
        public Scheduler scheduler() {
            return delegate.scheduler();
        }

        @Override
        public LinkLimits limits() {
            return delegate.limits();
        }

        @Override
        public Mono<List<Address>> resolve(Address host) {
            return delegate.resolve(host);
        }

        @Override
        public Mono<List<Address>> resolveService(String service) {
            return delegate.resolveService(service);
        }

        @Override
        public Mono<Void> dispose() {
            return delegate.dispose();
        }
    }

    private record OldHandshake(Handshake delegate) implements Handshake {

        @Override
        public Hello hello() {
            Hello hello = delegate.hello();
            return new Hello(hello.cluster(), 1, OLD_VERSION, hello.member());
        }

        @Override
        public @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
            return remote.minVersion() > OLD_VERSION
                    ? DialFailure.WRONG_VERSION
                    : delegate.judge(remote, Bytes.EMPTY, dialled);
        }

        @Override
        public void rejected(RejectReason reason, String detail) {
            delegate.rejected(reason, detail);
        }
    }
}
