package dev.grapevine.simulation.network;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.Hello;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/**
 * One attempt to open a connection. The two sides exchange hellos, and the peer accepts the connection when the first
 * frame after the handshake reaches it. Each step runs on the event loop of the receiving node.
 */
public final class DialAttempt {

    private static final Map<DialFailure, RejectReason> COUNTED = Map.of(
            DialFailure.FOREIGN_CLUSTER, RejectReason.FOREIGN_CLUSTER,
            DialFailure.WRONG_VERSION, RejectReason.WRONG_VERSION,
            DialFailure.NOT_READY, RejectReason.NOT_READY,
            DialFailure.SUPERSEDED, RejectReason.SUPERSEDED,
            DialFailure.PREDECESSOR, RejectReason.SUPERSEDED,
            DialFailure.DUPLICATE, RejectReason.DUPLICATE_LINK);

    private final SimulatedNetwork network;
    private final SimulatedHost from;
    private final Scheduler fromThread;
    private final Acceptor fromAcceptor;
    private final Address address;
    private final Consumer<ConnectionEnd> opened;
    private final BiConsumer<DialFailure, String> failed;
    private final Disposable deadline;
    private boolean over;

    private DialAttempt(
            SimulatedNetwork network,
            SimulatedHost from,
            Acceptor fromAcceptor,
            Address address,
            Consumer<ConnectionEnd> opened,
            BiConsumer<DialFailure, String> failed) {
        this.network = network;
        this.from = from;
        this.fromThread = from.thread();
        this.fromAcceptor = fromAcceptor;
        this.address = address;
        this.opened = opened;
        this.failed = failed;
        LinkLimits limits = network.limits();
        this.deadline = network.post(
                fromThread,
                limits.handshakeTimeout().toNanos(),
                () -> fail(DialFailure.TIMEOUT, "no answer within " + limits.handshakeTimeout()));
    }

    /**
     * Dials an address. Exactly one callback is called, on the dialer's event loop, unless the dialer dies or cancels
     * first.
     *
     * @return cancels the attempt
     */
    public static Disposable dial(
            SimulatedNetwork network,
            SimulatedHost from,
            Acceptor fromAcceptor,
            Address address,
            Consumer<ConnectionEnd> opened,
            BiConsumer<DialFailure, String> failed) {
        DialAttempt attempt = new DialAttempt(network, from, fromAcceptor, address, opened, failed);
        SimulatedHost to = network.at(address);
        if (to == null) {
            network.post(
                    attempt.fromThread,
                    network.conditions().draw(),
                    () -> attempt.fail(DialFailure.UNREACHABLE, "no such host"));
        } else {
            attempt.sendHello(to, fromAcceptor.hello(), fromAcceptor.extension(address));
        }
        return attempt::giveUp;
    }

    private void giveUp() {
        over = true;
        deadline.dispose();
    }

    private void fail(DialFailure failure, String detail) {
        if (!over) {
            giveUp();
            failed.accept(failure, "Dialling " + address + " from " + from.address() + ": " + detail);
        }
    }

    private void sendHello(SimulatedHost to, Hello hello, Bytes extension) {
        if (network.isBlocked(from, to)) {
            return; // the attempt times out
        }
        long travel = travel(to);
        if (to.acceptor() == null || network.isRejected(from, to)) {
            answer(to, travel + travel(to), () -> refusedByHost(to));
        } else {
            var process = to.process();
            network.post(to.thread(), travel, () -> arrived(to, hello, extension));
            network.post(fromThread, travel, () -> {
                if (process.isKilled()) { // while the hello was in flight, so its host resets the connection
                    answer(to, travel, () -> fail(DialFailure.CLOSED, "the connection was reset"));
                }
            });
        }
    }

    /** Draws the duration of one step. TCP repeats a lost handshake packet after a second. */
    private long travel(SimulatedHost to) {
        long nanos = network.latency(from, to);
        while (nanos < network.limits().handshakeTimeout().toNanos() && network.drops(from, to, 0)) {
            nanos += TimeUnit.SECONDS.toNanos(1);
        }
        return nanos;
    }

    private void answer(SimulatedHost to, long delay, Runnable answer) {
        if (!network.isBlocked(to, from)) {
            network.post(fromThread, delay, answer);
        }
    }

    private void refusedByHost(SimulatedHost to) {
        if (!network.isBlocked(to, from)) {
            fail(DialFailure.CONNECTION_REFUSED, "no process listens at the address");
        }
    }

    private void arrived(SimulatedHost to, Hello hello, Bytes extension) {
        Acceptor acceptor = to.acceptor();
        if (acceptor == null) {
            answer(to, travel(to), () -> refusedByHost(to));
            return;
        }
        DialFailure refusal = judge(to, acceptor, hello, extension);
        if (refusal != null) {
            acceptor.rejected(COUNTED.getOrDefault(refusal, RejectReason.NOT_READY), "hello of " + hello.member());
            answer(to, travel(to), () -> fail(refusal, "refused by the peer"));
            return;
        }
        acceptor.admitted(extension);
        Hello reply = acceptor.hello();
        Bytes replyExtension = acceptor.extension(null);
        Scheduler toThread = to.thread();
        answer(to, travel(to), () -> replied(to, toThread, hello, reply, replyExtension));
    }

    private @Nullable DialFailure judge(SimulatedHost to, Acceptor acceptor, Hello hello, Bytes extension) {
        if (to.ends().size() >= network.limits().maxConnections()) {
            acceptor.rejected(RejectReason.TOO_MANY_CONNECTIONS, "connection of " + hello.member());
            return DialFailure.NOT_READY;
        }
        return acceptor.judge(hello, extension, false);
    }

    private void replied(SimulatedHost to, Scheduler toThread, Hello hello, Hello reply, Bytes extension) {
        if (over || from.thread() != fromThread || network.isBlocked(to, from)) {
            return;
        }
        DialFailure refusal = fromAcceptor.judge(reply, extension, true);
        if (refusal != null) {
            fail(refusal, "refused by the dialler");
            return;
        }
        giveUp();
        fromAcceptor.admitted(extension);
        ConnectionEnd near = new ConnectionEnd(network, from, reply, true);
        ConnectionEnd far = new ConnectionEnd(network, to, hello, false);
        ConnectionEnd.join(near, far);
        near.host().ends().add(near);
        if (to.thread() == toThread && to.acceptor() != null) {
            to.ends().add(far);
            network.post(toThread, network.latency(from, to), () -> handOver(to, far));
        } else {
            far.crashed();
        }
        opened.accept(near);
        List.of(near, far).forEach(ConnectionEnd::pathChanged);
    }

    private static void handOver(SimulatedHost to, ConnectionEnd far) {
        Acceptor acceptor = to.acceptor();
        if (far.isOpen() && (acceptor == null || !acceptor.accepted(far))) {
            far.close();
        }
    }
}
