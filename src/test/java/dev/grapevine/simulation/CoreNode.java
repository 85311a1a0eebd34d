package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.overlay.LinkChoice;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.simulation.network.Acceptor;
import dev.grapevine.simulation.network.ConnectionEnd;
import dev.grapevine.simulation.network.DialAttempt;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.wire.Hello;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A member that runs only its protocol core, driven as the pipelines of a full node would drive it. */
final class CoreNode extends SimulatedMember implements Acceptor {

    private static final long REPLACED_GRACE = TimeUnit.SECONDS.toNanos(1);
    private static final long CLOCK_SKEW_MILLIS = 5;

    private final NodeSettings settings;
    private final Observer observer;
    private final TreeMap<Origin, CoreLink> links = new TreeMap<>();

    /** The peers with frames queued since the last flush. */
    private final TreeSet<Origin> unflushed = new TreeSet<>();

    private final Deque<Input> inputs = new ArrayDeque<>();
    private boolean stepping;
    private @Nullable Member self;
    private @Nullable NodeCore core;

    CoreNode(SimulationContext context, SimulatedHost host, NodeSettings settings, Observer observer) {
        super(context, host, CLOCK_SKEW_MILLIS);
        this.settings = settings;
        this.observer = observer;
    }

    CoreNode(SimulationContext context, SimulatedHost host, String name, NodeSettings settings, Observer observer) {
        super(context, host, CLOCK_SKEW_MILLIS, name);
        this.settings = settings;
        this.observer = observer;
    }

    void start(List<Address> seeds) {
        beginLife();
        links.clear();
        unflushed.clear();
        inputs.clear();
        stepping = false;
        Member member = new Member(origin(), "node-" + index(), host().address(), "", Map.of());
        self = member;
        SimulationRandom random = random();
        core = new NodeCore(member, settings, random, now());
        host().open(this);
        long tick = settings.tickInterval().toNanos();
        host().thread()
                .schedulePeriodically(() -> step(new Input.Tick()), random.nextLong(tick), tick, TimeUnit.NANOSECONDS);
        host().thread().schedule(() -> {
            Workload.STORES.forEach(store -> step(new Input.OpenStore(store)));
            step(new Input.Join(seeds, false));
        });
    }

    private Time now() {
        return new Time(context().scheduler().nanos(), wallMillis());
    }

    NodeCore core() {
        if (core == null) {
            throw new IllegalStateException("Node " + index() + " was never started");
        }
        return core;
    }

    /** Processes an input on the node's event loop. An input raised during another step is queued. */
    void step(Input input) {
        inputs.add(input);
        if (stepping) {
            return;
        }
        stepping = true;
        for (Input next = inputs.poll(); next != null; next = inputs.poll()) {
            for (Effect effect : core().step(next, now())) {
                apply(effect);
            }
            flush();
        }
        stepping = false;
    }

    private void flush() {
        for (Origin peer : unflushed) {
            CoreLink link = links.get(peer);
            if (link != null) {
                link.flush();
            }
        }
        unflushed.clear();
    }

    private void apply(Effect effect) {
        if (effect instanceof Effect.Send send) {
            CoreLink link = links.get(send.to());
            if (link != null) {
                link.offer(send.lane(), send.frame());
                unflushed.add(send.to());
            }
        } else if (effect instanceof Effect.Dial dial) {
            DialAttempt.dial(
                    context().network(),
                    host(),
                    this,
                    dial.address(),
                    end -> dialled(dial.address(), end),
                    (failure, detail) -> step(new Input.DialFailed(dial.address(), failure)));
        } else if (effect instanceof Effect.Close close) {
            CoreLink link = links.get(close.peer());
            if (link != null) {
                link.end().close();
            }
        } else if (effect instanceof Effect.LinkChanged changed) {
            CoreLink link = links.get(changed.peer());
            if (link != null) {
                link.isStalled = changed.isStalled();
            }
        } else if (effect instanceof Effect.Unfinished) {
            host().thread().schedule(() -> step(new Input.Proceed()));
        } else {
            observer.onEffect(this, effect);
        }
    }

    private void dialled(Address address, ConnectionEnd end) {
        if (!take(end, address)) {
            end.close();
            step(new Input.DialFailed(address, DialFailure.DUPLICATE));
        }
    }

    private boolean take(ConnectionEnd end, @Nullable Address dialled) {
        CoreLink link = new CoreLink(this, end);
        if (!wants(link.peer(), end.dialled())) {
            return false;
        }
        CoreLink replaced = links.put(link.peer(), link);
        if (replaced != null) {
            context().network().post(host().thread(), REPLACED_GRACE, replaced.end()::close);
        }
        step(new Input.LinkUp(end.remote().member(), dialled, end.remote().version()));
        end.listen(link);
        return true;
    }

    private boolean wants(Origin peer, boolean dialled) {
        CoreLink existing = links.get(peer);
        return existing == null
                || (dialled && existing.isStalled)
                || LinkChoice.replaces(existing.end().dialled(), dialled, id(), peer.id());
    }

    void received(CoreLink link, List<Frame> frames) {
        step(new Input.Received(link.peer(), frames));
    }

    void closed(CoreLink link, LinkLoss cause) {
        if (links.remove(link.peer(), link)) {
            step(new Input.LinkDown(link.peer(), cause));
        }
    }

    @Override
    public Hello hello() {
        if (self == null) {
            throw new IllegalStateException("Node " + index() + " was never started");
        }
        return new Hello("simulated", Hello.MIN_PROTOCOL_VERSION, Hello.PROTOCOL_VERSION, self);
    }

    @Override
    public @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
        DialFailure refusal = core().refusalOf(remote.member());
        if (refusal != null) {
            return refusal;
        }
        if (wants(remote.member().origin(), dialled)) {
            return null;
        }
        if (!dialled) {
            step(new Input.Redialled(remote.member().origin()));
        }
        return DialFailure.DUPLICATE;
    }

    @Override
    public boolean accepted(ConnectionEnd end) {
        return take(end, null);
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        context().trace(index(), "rejected", reason.name());
    }

    /** Receives the effects that a {@link CoreNode} does not apply itself. */
    @FunctionalInterface
    interface Observer {

        void onEffect(CoreNode node, Effect effect);
    }
}
