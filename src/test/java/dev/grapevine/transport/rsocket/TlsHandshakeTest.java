package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.LinkRefusedException;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** What a member with TLS does with a peer that begins with it, byte by byte. */
@Tag("ci")
@Tag("real-time")
class TlsHandshakeTest {

    private static final byte[] HALF_A_HELLO = {0x16, 3, 1, 0, (byte) 0xf4, 1, 0, 0, (byte) 0xf0, 3, 3};
    private static final X509Bundle ROOT = Certificates.authority("root");
    private static final Tls TLS = Certificates.tls(Certificates.signed(ROOT, "grapes"), ROOT);

    @Test
    void whoStopsAmidItsHelloIsClosedAfterTheHandshakeTimeout() throws IOException {
        for (int sent : List.of(3, HALF_A_HELLO.length)) {
            try (Node hasty = Node.secured("hasty", Node.limits(1 << 20, 32, 512, Duration.ofMillis(500)), TLS);
                    Socket socket = connect(hasty)) {
                socket.getOutputStream().write(HALF_A_HELLO, 0, sent);
                assertThat(Node.next(hasty.rejections)).isEqualTo(RejectReason.HANDSHAKE_TIMEOUT);
                assertThat(socket.getInputStream().readAllBytes()).isEmpty();
                assertThat(hasty.rejections).isEmpty();
            }
        }
    }

    @Test
    void aDialThatTimesOutDuringAPauseIsNoTlsFailure() {
        try (Node paused = Node.secured("paused", LinkLimits.defaults(), TLS);
                Node dialler = Node.secured("dialler", Node.limits(1 << 20, 32, 512, Duration.ofMillis(500)), TLS);
                Node later = Node.secured("later", LinkLimits.defaults(), TLS)) {
            later.dial(paused).close(); // loads the classes, so that the next hello leaves in time
            Semaphore resume = new Semaphore(0);
            paused.transport.scheduler().schedule(resume::acquireUninterruptibly);
            try {
                StepVerifier.create(dialler.endpoint.connect(paused.endpoint.address()))
                        .expectErrorMatches(error -> error instanceof LinkRefusedException refused
                                && refused.failure() == DialFailure.TIMEOUT)
                        .verify(Node.PATIENCE);
            } finally {
                resume.release();
            }

            later.dial(paused); // follows the abandoned connection in the accept queue

            assertThat(paused.details).isEmpty();
        }
    }

    @Test
    void noVersionBefore12IsSpoken() throws IOException {
        try (Node node = Node.secured("node", LinkLimits.defaults(), TLS)) {
            for (int version : List.of(0x300, 0x301, 0x302)) {
                try (Socket socket = connect(node)) {
                    socket.getOutputStream().write(hello(version));
                    byte[] answer = socket.getInputStream().readNBytes(7);
                    assertThat(answer).startsWith(0x15).endsWith(2, 70); // an alert: fatal, protocol_version
                }
                assertThat(Node.next(node.rejections)).isEqualTo(RejectReason.NOT_TRUSTED);
            }
        }
    }

    @Test
    void onlyAPortBeyondLoopbackWithoutTlsIsWarnedOf() {
        TlsCredentials security = new TlsCredentials(TLS, TLS.material(), Node.PATIENCE, Instant::now);
        assertThat(RSocketEndpoint.setupWarning(new InetSocketAddress(7946), null)
                        .orElseThrow())
                .contains("7946 without TLS");
        assertThat(RSocketEndpoint.setupWarning(new InetSocketAddress(7946), security))
                .isEmpty();
        assertThat(RSocketEndpoint.setupWarning(new InetSocketAddress(InetAddress.getLoopbackAddress(), 7946), null))
                .isEmpty();
    }

    @Test
    void aMemberThatWouldRefuseItsOwnCertificateRecognizesItself() {
        try (Node node = Node.secured("node", LinkLimits.defaults(), TLS.withPeerNames(List.of("other")))) {
            StepVerifier.create(node.endpoint.connect(node.endpoint.address()))
                    .expectErrorMatches(error ->
                            error instanceof LinkRefusedException refused && refused.failure() == DialFailure.SELF)
                    .verify(Node.PATIENCE);
        }
    }

    @Test
    @Tag("full")
    void aDiallerAlwaysLearnsThatItsCertificateIsRefused() {
        Tls foreign = Certificates.tls(Certificates.signed(Certificates.authority("other"), "grapes"), ROOT);
        try (Node seed = Node.secured("seed", LinkLimits.defaults(), TLS);
                Node dialler = Node.secured("dialler", LinkLimits.defaults(), foreign)) {
            Map<DialFailure, Long> failures = Flux.range(0, 200)
                    .concatMap(i -> dialler.endpoint
                            .connect(seed.endpoint.address())
                            .then(Mono.<DialFailure>empty())
                            .onErrorResume(LinkRefusedException.class, refused -> Mono.just(refused.failure())))
                    .collect(Collectors.groupingBy(failure -> failure, Collectors.counting()))
                    .block(Duration.ofMinutes(2));
            assertThat(failures).isEqualTo(Map.of(DialFailure.NOT_TRUSTED, 200L));
        }
    }

    private static Socket connect(Node node) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), node.endpoint.address().port());
        socket.setSoTimeout((int) Node.PATIENCE.toMillis());
        return socket;
    }

    /** The least that is a hello of a client: its highest version, a random number, one cipher, no compression. */
    private static byte[] hello(int version) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        int length = 2 + 32 + 1 + 4 + 2;
        out.writeByte(0x16);
        out.writeShort(0x301);
        out.writeShort(4 + length);
        out.writeInt(1 << 24 | length);
        out.writeShort(version);
        out.write(new byte[32]);
        out.writeByte(0);
        out.writeShort(2);
        out.writeShort(0xc009); // TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, which fits the certificate and each version
        out.writeShort(0x0100);
        return bytes.toByteArray();
    }
}
