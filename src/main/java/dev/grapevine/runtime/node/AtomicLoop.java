package dev.grapevine.runtime.node;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.atomic.AtomicCall;
import dev.grapevine.protocol.atomic.AtomicCall.Operation;
import dev.grapevine.protocol.atomic.AtomicCall.Result;
import dev.grapevine.protocol.atomic.AtomicCore;
import dev.grapevine.protocol.atomic.AtomicEffect;
import dev.grapevine.protocol.atomic.AtomicEffect.Reason;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.replicated.AtomicCallException;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.runtime.store.CoreHost;
import dev.grapevine.runtime.store.StoreType;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import dev.grapevine.storage.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/** Connects the {@link AtomicCore} of one map to its host on a bound node, and applies its effects. */
@NullMarked
final class AtomicLoop implements CoreHost.Core {

    /** The limit for the calls in flight: 65,536 small ones, or 64 MiB. */
    private static final long MAX_WEIGHT = 64 << 20;

    private static final int MIN_CALL_WEIGHT = 1024;

    /** Ends before the calls that wait for it, since only its failure shows that disks hang. */
    private static final Duration EXCHANGE_TIMEOUT = AtomicCore.TIMEOUT.minusMillis(500);

    /** As long as stored jobs wait. */
    private static final Duration STALE_WAIT = Duration.ofMinutes(1);

    private static final Duration STALE_POLL = Duration.ofMillis(100);

    private final class PendingCall extends AtomicCall implements CoreHost.Command {
        final MonoSink<Result> sink;
        final int weight;
        final long start = now().nanos();

        PendingCall(Bytes key, int length, boolean mayBlock, Operation operation, MonoSink<Result> sink) {
            super(key, operation, mayBlock);
            this.sink = sink;
            this.weight = Math.max(MIN_CALL_WEIGHT, key.length() + length);
        }

        @Override
        public void run() {
            core.submit(this, host.now());
        }

        @Override
        public void reject() {
            fail(this, Reason.STOPPED, isProposed());
            users.flush();
        }
    }

    final CoreHost host;

    private final NodeComponents node;
    private final BoundResources bound;
    private final String name;
    private final String store;
    private final Replicas rule;
    private final BooleanSupplier isOrphaned;
    private final AtomicCore core;
    private final TaskDispatcher users;
    private final Set<PendingCall> pending = Collections.synchronizedSet(new LinkedHashSet<>());
    private final AtomicLong weight = new AtomicLong();
    private final long startedAt;
    private List<AtomicEffect> effects = List.of();
    private @Nullable Throwable exchangeFailure;
    private List<Member> members = List.of();
    private Set<Long> proposers = Set.of();

    AtomicLoop(NodeComponents node, BoundResources bound, String name, Replicas rule, BooleanSupplier isOrphaned) {
        this.node = node;
        this.bound = bound;
        this.name = name;
        this.store = StoreType.ATOMIC_MAP.store(name);
        this.rule = rule;
        this.isOrphaned = isOrphaned;
        this.startedAt = now().nanos();
        this.core = new AtomicCore(
                node.self().member().origin(),
                this::isPresent,
                node.ingress().maxEntryBytes(),
                node.config().environment().random(),
                now());
        this.host = node.hostNode().host(this, store, bound.scheduler());
        this.users = new TaskDispatcher(node.calls().threads(), Integer.MAX_VALUE);
    }

    /** Thread-safe. */
    Mono<Result> submit(Bytes key, int length, boolean mayBlock, Operation operation) {
        return Mono.create(sink -> {
            PendingCall call = new PendingCall(key, length, mayBlock, operation, sink);
            pending.add(call);
            if (weight.addAndGet(call.weight) > MAX_WEIGHT) {
                ended(call, CallOutcome.NO_RESPONDER);
                sink.error(failure(name, "this member has 65,536 calls or 64 MiB in flight on the map", false, null));
                return;
            }
            host.submit(call);
            sink.onCancel(() -> host.post(() -> core.fail(call, Reason.CANCELLED)));
        });
    }

    boolean isIdle() {
        return weight.get() == 0;
    }

    @Override
    public boolean begin(SortedTree<Siblings> entries, Time now) {
        if (!node.ingress().acceptsWrites()) {
            host.stop(); // the state has been handed over
        }
        return !host.isStopped();
    }

    @Override
    public void end() {
        effects = core.step(host.entries(), host.now());
        List<Input.Write> writes = new ArrayList<>();
        for (AtomicEffect effect : effects) {
            if (effect instanceof AtomicEffect.Write write) {
                writes.add(new Input.Write(store, write.key(), write.entry(), write.superseded()));
            }
        }
        if (!writes.isEmpty()) {
            host.write(writes);
        }
        if (effects.stream().anyMatch(AtomicEffect.Exchange.class::isInstance)) {
            Mono<Void> logged = node.storage().logged(bound.scheduler());
            node.views()
                    .confirmations()
                    .await(store, rule, EXCHANGE_TIMEOUT, What.WRITTEN_THEN_READ)
                    .repeatWhen(ends -> ends.takeWhile(end -> mayBeStale())
                            .concatMap(end -> Mono.delay(STALE_POLL, bound.scheduler())))
                    .then()
                    .and(logged)
                    .subscribe(null, this::exchanged, () -> exchanged(orphanFailure()));
        }
    }

    @Override
    public long flushed() {
        effects.forEach(this::signal);
        effects = List.of();
        users.flush();
        return core.untilStep(host.now());
    }

    @Override
    public void stopped() {
        List.copyOf(pending).forEach(call -> fail(call, Reason.STOPPED, call.isProposed()));
        users.flush();
    }

    /** After a full restart, all present members may lack the values of one that outlived them. A majority cannot. */
    private boolean mayBeStale() {
        return !rule.needsExpected()
                && node.views().quorum().absence().mayBeStale()
                && now().nanos() - startedAt < STALE_WAIT.toNanos();
    }

    /** Two members that have left could each confirm their calls alone. */
    private @Nullable Throwable orphanFailure() {
        return isOrphaned.getAsBoolean()
                ? new IllegalStateException("This member has left the cluster, and no other remains")
                : null;
    }

    private void exchanged(@Nullable Throwable error) {
        exchangeFailure = error;
        host.post(() -> core.exchanged(error == null, host.now()));
    }

    private void signal(AtomicEffect effect) {
        if (effect instanceof AtomicEffect.Evaluate evaluate) {
            users.add(() -> {
                evaluate.evaluation().run(node.config().environment().nanos());
                host.post(() -> core.evaluated(evaluate.evaluation()));
            });
        } else if (effect instanceof AtomicEffect.Conflict) {
            node.observer().atomicConflict(name);
        } else if (effect instanceof AtomicEffect.Completed done && done.call() instanceof PendingCall call) {
            Throwable error = done.result().error();
            ended(call, error == null ? CallOutcome.SUCCESS : CallOutcome.REMOTE_FAILURE);
            users.add(error == null ? () -> call.sink.success(done.result()) : () -> call.sink.error(error));
        } else if (effect instanceof AtomicEffect.Failed failed && failed.call() instanceof PendingCall call) {
            fail(call, failed.reason(), failed.mayHaveTakenEffect());
        }
    }

    private void fail(PendingCall call, Reason reason, boolean isInDoubt) {
        if (reason == Reason.CANCELLED) {
            ended(call, CallOutcome.CANCELLED);
        } else if (ended(call, isInDoubt ? CallOutcome.UNKNOWN : CallOutcome.NO_RESPONDER)) {
            boolean lacksDisks = reason == Reason.TIMEOUT && exchangeFailure instanceof StorageException;
            Throwable cause = reason == Reason.UNCONFIRMED || lacksDisks ? exchangeFailure : null;
            AtomicCallException error = failure(name, describe(reason, cause), isInDoubt, cause);
            users.add(() -> call.sink.error(
                    cause instanceof StorageException
                            ? new StorageException(String.valueOf(error.getMessage()), error)
                            : error));
        }
    }

    /** Returns false if the call has ended before. */
    private boolean ended(PendingCall call, CallOutcome outcome) {
        if (!pending.remove(call)) {
            return false;
        }
        weight.addAndGet(-call.weight);
        node.observer().atomicCallEnded(name, outcome, now().nanos() - call.start);
        return true;
    }

    private String describe(Reason reason, @Nullable Throwable cause) {
        if (cause instanceof StorageException) { // its own message is about the whole exchange, not this call
            Throwable own = node.storage().logFailure();
            return "too few disks can store the map. " + (own == null ? "See the members' logs" : own.getMessage());
        }
        Throwable specific = cause instanceof NotConfirmedException ? cause.getCause() : cause;
        if (specific != null) {
            return String.valueOf(specific.getMessage());
        }
        return switch (reason) {
            case TIMEOUT, UNCONFIRMED ->
                "it was not decided within " + AtomicCore.TIMEOUT.toSeconds() + " s. " + explainTimeout();
            case NO_RECEIPT -> "the key was purged or changed by many members while this one was paused or cut off";
            case UNREADABLE -> "the key was written by a newer version of Grapevine, or as another data type";
            case CANCELLED, STOPPED -> StoppedErrors.MESSAGE;
        };
    }

    private String explainTimeout() {
        Throwable disk = node.storage().requiresSync() ? node.storage().logFailure() : null;
        if (disk != null) {
            return "This member's disk has failed: " + disk.getMessage();
        } else if (mayBeStale()) {
            return "A member whose disk may have newer values has not started, and is awaited for a minute";
        }
        int present = node.views().members().members().size();
        return "It needs " + rule + ", and the key's update functions must return. "
                + node.views().quorum().explainNoMajority(present);
    }

    static AtomicCallException failure(String name, String reason, boolean isInDoubt, @Nullable Throwable cause) {
        String summary = isInDoubt ? "' failed, and may have taken effect: " : "' failed without effect: ";
        return new AtomicCallException(
                "A call on atomic map '" + LogSanitizer.sanitize(name) + summary + reason, isInDoubt, cause);
    }

    @SuppressWarnings("ReferenceEquality") // views are immutable
    private boolean isPresent(long proposer) {
        List<Member> current = node.views().members().members();
        if (current != members) {
            members = current;
            proposers = current.stream()
                    .map(member -> AtomicCore.proposerOf(member.origin()))
                    .collect(Collectors.toSet());
        }
        return proposers.contains(proposer);
    }

    private Time now() {
        return node.config().environment().now();
    }
}
