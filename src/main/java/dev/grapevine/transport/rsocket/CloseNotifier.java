package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.wire.Refusal;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Records why a connection closes, and notifies listeners when it has. Confined to the event loop. */
final class CloseNotifier {

    private static final Logger LOG = LoggerFactory.getLogger(CloseNotifier.class);

    private final Channel channel;
    private final List<Runnable> actions = new ArrayList<>();
    private final Sinks.Empty<Void> channelClosed = Sinks.empty();
    private final Sinks.One<LinkLoss> closed = Sinks.one();
    private @Nullable LinkLoss loss;
    private @Nullable Refusal refusal;
    private boolean refusing;

    CloseNotifier(Channel channel) {
        this.channel = channel;
    }

    /** Registers an action to run when the connection has closed, before {@link #closed()} emits. */
    void then(Runnable action) {
        actions.add(action);
    }

    /**
     * Marks the connection as closed on this side. Only the first cause is recorded.
     *
     * @return whether this was the first cause
     */
    boolean markClosed(LinkLoss cause) {
        boolean isFirst = loss == null;
        if (isFirst) {
            loss = cause;
        }
        return isFirst;
    }

    /** Records the reason why one side refused the other. */
    void refused(Refusal reason) {
        refusal = reason;
    }

    /** Records that a refusal is being sent to the peer. */
    void refusing() {
        refusing = true;
    }

    boolean isRefusing() {
        return refusing;
    }

    /** Returns whether the connection is closed or a refusal is being sent. */
    boolean isDone() {
        return loss != null || refusing;
    }

    /** Returns the cause of the close, or null. */
    @Nullable LinkLoss loss() {
        return loss;
    }

    /** Returns the reason why one side refused the other, or null. */
    @Nullable Refusal refusal() {
        return refusal;
    }

    /** Notifies the listeners that the channel has closed, whichever side closed it. */
    void notifyClosed() {
        markClosed(LinkLoss.LOST);
        channelClosed.tryEmitEmpty();
        actions.forEach(this::runSafely);
        closed.tryEmitValue(loss);
    }

    /** Isolates a failing action, so that the others still run and the close completes. */
    private void runSafely(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException e) {
            LOG.warn("A close listener of connection {} failed", channel, e);
        }
    }

    /** Completes when the channel has closed, before any registered action runs. */
    Mono<Void> channelClosed() {
        return channelClosed.asMono();
    }

    /** Emits the cause once the connection has closed. */
    Mono<LinkLoss> closed() {
        return closed.asMono();
    }
}
