package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.membership.Address;
import dev.grapevine.transport.UnknownNames;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import javax.naming.NamingException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Against a server of DNS that speaks the protocol, on loopback. */
@Tag("real-time")
class SrvResolverTest {

    private static final int HEADER = 12;
    private static final int SRV = 33;
    private static final int SERVFAIL = 2;
    private static final int NXDOMAIN = 3;
    private static final int REFUSED = 5;
    private static final String KUBERNETES = "shop.svc.cluster.local svc.cluster.local cluster.local node.test";

    private DatagramSocket socket;
    private volatile List<Address> hosts = List.of();
    private volatile int code;
    private volatile String failingNames = "";
    private volatile int failureCode;
    private volatile String nameWithAddress = "";

    @BeforeEach
    void serve() throws IOException {
        socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        Thread server = new Thread(this::answerAll, "dns");
        server.setDaemon(true);
        server.start();
    }

    @AfterEach
    void end() {
        socket.close();
    }

    private List<Address> lookUp() throws IOException {
        return SrvResolver.lookUp("_gossip._tcp.orders.test", "dns://127.0.0.1:" + socket.getLocalPort());
    }

    @Test
    void eachRecordIsAHostByItsAbsoluteNameAndAPort() throws IOException {
        hosts = List.of(new Address("orders-1.orders.test", 7947), new Address("orders-0.orders.test", 7946));
        assertThat(lookUp())
                .containsExactly(
                        new Address("orders-0.orders.test.", 7946), new Address("orders-1.orders.test.", 7947));
    }

    @Test
    void aServiceThatIsDeclaredUnavailableIsAnError() {
        hosts = List.of(new Address(".", 0));
        assertThatThrownBy(this::lookUp)
                .isInstanceOf(UnknownHostException.class)
                .hasMessageContaining("_gossip._tcp.orders.test");
    }

    @Test
    void aServiceWithoutRecordsIsAnError() {
        assertThatThrownBy(this::lookUp)
                .isInstanceOf(UnknownHostException.class)
                .hasMessageContaining("_gossip._tcp.orders.test");
    }

    @Test
    void aServiceThatDoesNotExistIsAnErrorThatNamesIt() {
        code = 3;
        assertThatThrownBy(this::lookUp)
                .isInstanceOf(UnknownHostException.class)
                .hasMessageContaining("_gossip._tcp.orders.test");
    }

    @ParameterizedTest
    @CsvSource({"0, true", "3, true", "2, false", "5, false"})
    void noRecordsAndNxdomainAreAnswersButServfailAndRefusedAreNot(int responseCode, boolean isAnswer) {
        code = responseCode;
        assertThatThrownBy(this::lookUp).matches(failure -> UnknownNames.isAnswer(failure) == isAnswer);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, NXDOMAIN})
    void aHostWithoutAnAddressInAnySearchDomainIsDenied(int responseCode) throws NamingException {
        code = responseCode;

        assertThat(denies("orders", KUBERNETES)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "orders.lan"})
    void aHostWithAnAddressIsNotDenied(String name) throws NamingException {
        nameWithAddress = name;

        assertThat(deniesWhileFailing("orders", "vpn lan", ".*vpn")).containsOnly(false);
    }

    /** The pattern {@code orders} stands for systemd-resolved, which fails for a name without a dot. */
    @ParameterizedTest
    @CsvSource({
        "orders, '', orders",
        "orders, lan, orders",
        "orders, vpn, orders|.*vpn",
        "orders, vpn lan, orders|.*vpn",
        "orders, lan vpn, orders|.*vpn",
        "orders, vpn lan, .*vpn",
        "orders.shop.test, vpn lan, .*vpn",
        "orders.shop.test., vpn vpn2, .*vpn2?",
        "orders, " + KUBERNETES + ", .*node.test"
    })
    void aFailureForANameWithoutADotOrInOneSearchDomainIsNoOutage(String host, String search, String failing)
            throws NamingException {
        assertThat(deniesWhileFailing(host, search, failing)).containsOnly(true);
    }

    @ParameterizedTest
    @CsvSource({
        // Everything fails
        "orders, '', .*",
        "orders, lan, .*",
        "orders.shop.test, '', .*",
        // A forwarder has lost its upstream, and answers only names without a dot
        "orders, corp.test, .*[.].*",
        // The zone of a full name fails
        "orders.shop.test, lan, .*shop.test",
        // The cluster's zone fails
        "orders, " + KUBERNETES + ", .*cluster.local",
        "orders.shop, " + KUBERNETES + ", .*cluster.local",
        "orders.shop.svc, " + KUBERNETES + ", .*cluster.local",
        "orders.shop.svc.cluster.local., " + KUBERNETES + ", .*cluster.local",
        // Only the cluster's zone works
        "orders, " + KUBERNETES + ", (?!.*cluster.local$).*",
        "orders.shop.test, " + KUBERNETES + ", (?!.*cluster.local$).*",
        // Two search domains fail
        "orders, vpn lan vpn2, .*vpn2?"
    })
    void anyWiderFailureIsAnOutage(String host, String search, String failing) throws NamingException {
        assertThat(deniesWhileFailing(host, search, failing)).containsOnly(false);
    }

    @Test
    void anAddressForTheControlNameShowsThatTheServerWorks() throws NamingException {
        nameWithAddress = "grapevine.example";

        assertThat(deniesWhileFailing("orders", "", "orders")).containsOnly(true);
    }

    /** Returns the results for SERVFAIL and for REFUSED. Other names do not exist. */
    private List<Boolean> deniesWhileFailing(String host, String search, String failing) throws NamingException {
        code = NXDOMAIN;
        failingNames = failing;
        failureCode = SERVFAIL;
        boolean withServfail = denies(host, search);
        failureCode = REFUSED;
        return List.of(withServfail, denies(host, search));
    }

    private boolean denies(String host, String search) throws NamingException {
        return new DnsClient("dns://127.0.0.1:" + socket.getLocalPort())
                .deniesHost(host, search.isEmpty() ? List.of() : List.of(search.split(" ", -1)));
    }

    @Test
    void theLastLineWithSearchDomainsCounts(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("resolv.conf");
        assertThat(DnsClient.searchDomains(file)).isEmpty();

        Files.writeString(
                file, "domain old.test\n\n search\ta.test  b.test . # c.test\r\n; search d.test\noptions ndots:5\n");

        assertThat(DnsClient.searchDomains(file)).containsExactly("a.test", "b.test");
    }

    private void answerAll() {
        byte[] buffer = new byte[512];
        while (!socket.isClosed()) {
            try {
                DatagramPacket query = new DatagramPacket(buffer, buffer.length);
                socket.receive(query);
                byte[] answer = answer(Arrays.copyOf(buffer, query.getLength()));
                socket.send(new DatagramPacket(answer, answer.length, query.getSocketAddress()));
            } catch (IOException e) {
                return; // closed: the test has ended
            }
        }
    }

    /** RFC 1035, section 4.1; RFC 2782 for the record. */
    private byte[] answer(byte[] query) throws IOException {
        int question = HEADER;
        StringJoiner name = new StringJoiner(".");
        while (query[question] != 0) {
            name.add(new String(query, question + 1, query[question], StandardCharsets.US_ASCII));
            question += query[question] + 1;
        }
        question += 5;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write(query, 0, 2);
        int addresses = name.toString().equals(nameWithAddress) ? 1 : 0;
        int responseCode = name.toString().matches(failingNames) ? failureCode : code;
        out.writeShort(0x8180 | (addresses > 0 ? 0 : responseCode));
        out.writeShort(1);
        out.writeShort(hosts.size() + addresses);
        out.writeInt(0);
        out.write(query, HEADER, question - HEADER);
        for (int i = 0; i < addresses; i++) {
            out.writeShort(0xc000 | HEADER);
            out.writeInt(0x0001_0001); // type A, class IN
            out.writeInt(30);
            out.writeShort(4);
            out.write(new byte[] {127, 0, 0, 1});
        }
        for (Address host : hosts) {
            byte[] target = name(host.host());
            out.writeShort(0xc000 | HEADER);
            out.writeShort(SRV);
            out.writeShort(1);
            out.writeInt(30);
            out.writeShort(6 + target.length);
            out.writeShort(0);
            out.writeShort(0);
            out.writeShort(host.port());
            out.write(target);
        }
        return bytes.toByteArray();
    }

    private static byte[] name(String host) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (String label : host.split("\\.")) {
            out.write(label.length());
            out.write(label.getBytes(StandardCharsets.US_ASCII));
        }
        out.write(0);
        return out.toByteArray();
    }
}
