package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * Tracks the subscriptions that started with retained messages and connects them to the core, which serves each one
 * separately. They register and grant credit on any thread. Those that register before the node is bound start when it
 * is.
 */
public final class ReplayRegistry {

    /** The maximum number of concurrent subscriptions. A further subscription fails. */
    private static final int MAX_SUBSCRIPTIONS = 65_536;

    private final CommandQueue commands;
    private final Map<Long, DeliverySubscription<?>> subscriptions = new ConcurrentSkipListMap<>();
    private @Nullable Scheduler eventLoop;
    private long lastId;

    public ReplayRegistry(CommandQueue commands) {
        this.commands = commands;
    }

    /**
     * Registers a subscription and starts its replay.
     *
     * @return false if the limit has been reached
     */
    synchronized boolean begin(DeliverySubscription<?> subscription) {
        if (subscriptions.size() >= MAX_SUBSCRIPTIONS) {
            return false;
        }
        lastId++;
        subscription.replayId(lastId);
        subscriptions.put(lastId, subscription);
        submit(new Input.Replay(lastId, subscription.topic()));
        return true;
    }

    static IllegalStateException tooMany(String topic) {
        return new IllegalStateException("Cannot subscribe to '" + topic + "': a node allows at most "
                + MAX_SUBSCRIPTIONS + " concurrent subscriptions with Start.RETAINED");
    }

    /** Grants a subscription's replay credit for more messages. */
    void grant(long subscription, int messages) {
        submit(new Input.ReplayDemand(subscription, messages));
    }

    /** Unregisters a subscription and ends its replay. */
    void end(DeliverySubscription<?> subscription) {
        subscriptions.remove(subscription.replayId());
        submit(new Input.ReplayEnd(subscription.replayId()));
    }

    /** Starts the registered replays once the node is bound. Called on the event loop. */
    public synchronized void open(Scheduler loop) {
        eventLoop = loop;
        subscriptions.forEach((id, subscription) -> commands.accept(new Input.Replay(id, subscription.topic())));
    }

    private synchronized void submit(Input input) {
        Scheduler loop = eventLoop;
        if (loop != null) {
            try {
                loop.schedule(() -> commands.accept(input));
            } catch (RejectedExecutionException stopped) {
                // The input is not needed: the node has stopped and completes the subscription.
            }
        } // otherwise open() starts the replay, and nothing is delivered before that
    }

    /** Applies a replay effect: delivers messages or a gap, or requests credit. Called on the event loop. */
    public void apply(Effect effect) {
        if (effect instanceof Effect.Replayed replayed) {
            DeliverySubscription<?> subscription = subscriptions.get(replayed.subscription());
            if (subscription != null) {
                Effect.Deliver messages = replayed.messages();
                subscription.offer(
                        messages.topic(),
                        MessageBatch.messages(messages.origin(), messages.first(), messages.payloads()));
                subscription.wake();
            }
        } else if (effect instanceof Effect.ReplayGap replayed) {
            DeliverySubscription<?> subscription = subscriptions.get(replayed.subscription());
            if (subscription != null) {
                subscription.offer(replayed.gap().topic(), MessageBatch.lost(replayed.gap()));
                subscription.wake();
            }
        } else if (effect instanceof Effect.ReplayStarted start) {
            DeliverySubscription<?> subscription = subscriptions.get(start.subscription());
            if (subscription != null) {
                subscription.offer(start);
            }
        } else if (effect instanceof Effect.ReplayCaughtUp end) {
            DeliverySubscription<?> subscription = subscriptions.get(end.subscription());
            if (subscription != null) {
                subscription.historyEnded();
            }
        } else if (effect instanceof Effect.ReplayAvailable waits) {
            DeliverySubscription<?> subscription = subscriptions.get(waits.subscription());
            if (subscription != null) {
                subscription.onReplayPending();
            }
        }
    }
}
