package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.runtime.store.LeasedReader;
import dev.grapevine.runtime.store.LeasedReader.Rule;
import dev.grapevine.runtime.store.WatchBarrier;
import dev.grapevine.spring.session.ClusterSession.Baseline;
import dev.grapevine.spring.session.SessionEvents.Event;
import dev.grapevine.spring.support.HealthDetails;
import dev.grapevine.spring.support.SessionWatcher;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.session.IndexResolver;
import org.springframework.session.Session;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * Loads, saves and deletes HTTP sessions for the servlet repository and the reactive one.
 *
 * <p><b>Design.</b> Every member holds all sessions in one {@link ReplicatedMap}. An entry is a {@link SessionFamily},
 * which is one session under all of its ids. A login, an id change or a logout is therefore a single write. A save
 * applies only the request's changes to the current entry, and {@link SessionFamily#merge} resolves concurrent saves on
 * different members. Reads use {@code getLatest}, which answers from the local replica while this member holds a {@link
 * ReadLease}. A cluster that is too large for links between all members has no leases, so each read there asks peers.
 *
 * <p><b>Invariants.</b>
 *
 * <ul>
 *   <li>A request sees every save that completed before it, on any member. Across a partition, that holds only
 *       where {@link Rule#LENIENT} needs a majority. A save without one fails with 503, and may still take effect.
 *       Access times are the exception: their writes do not wait for other members.
 *   <li>A session is reported as absent only after this member has caught up with its peers, because Spring then
 *       discards the cookie. If the member cannot catch up, the request fails with 503.
 *   <li>A save never revives a session that has ended since it was loaded. A logout or deletion wins every merge with
 *       earlier state.
 *   <li>Only anonymous sessions are evicted to stay within the byte limit. If logins fill the limit, new sessions and
 *       growth are refused, but a logout is not.
 * </ul>
 *
 * <p><b>Threads.</b> This class is thread-safe, never blocks, and has no lock of its own. The map's {@code update} makes
 * each change of an entry atomic on this member. {@link SessionIndex} and {@link SessionTracker} are derived from the
 * replica. They are refreshed after each local write, on the delivery thread that watches the map, and by the expiry
 * timer. Each of them reads the entry again under its own lock, so an older value never replaces a newer one.
 */
final class SessionStore implements HealthDetails, SessionWatcher {

    static final String MAP = "spring.sessions";

    /** The rest of the limit is reserved for existing logins, whose logout may first need a CSRF token. */
    private static final double NEW_SESSION_SHARE = 0.9;

    /** How exactly the stored access times order a principal's sessions, for {@code maximumSessions}. */
    private static final long LOGIN_ORDER_MILLIS = 2_000;

    private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(1);

    /** How often a watcher looks for the expiry of a session that is not stored yet, and may never be. */
    private static final Duration UNSAVED_RECHECK = Duration.ofMinutes(1);

    /** Ends an update without a write. */
    private static final class NoWriteException extends RuntimeException {
        private static final long serialVersionUID = 1;

        NoWriteException() {
            super(null, null, false, false);
        }
    }

    private final ReplicatedMap<String, SessionFamily> local;
    private final ReplicatedMap<String, SessionFamily> visible;
    private final Grapevine node;
    private final Rule rule;
    private final SessionIndex index = new SessionIndex();
    private final KeyWatchers watchers;
    private final SessionEvents events;
    private final ClusterSession.Context context;
    private final LongSupplier clock;
    private final Scheduler timer;
    private final long maxBytes;
    private volatile WatchBarrier indexed = new WatchBarrier();
    private volatile @Nullable SessionTracker tracker;

    /**
     * @param indexes may name a session's principal, in place of Spring Session's default
     * @param requiresMajority false to let each side of a partition continue
     * @param systemClock supplies the uncorrected wall time in milliseconds
     */
    SessionStore(
            Grapevine node,
            Codec<Object> attributes,
            IndexResolver<Session> indexes,
            long maxBytes,
            boolean requiresMajority,
            LongSupplier systemClock,
            Scheduler timer) {
        MapOptions<SessionFamily> options = MapOptions.<SessionFamily>defaults()
                .withConflicts(Conflicts.merged(SessionFamily::merge))
                .withTimeToLive(Duration.ofMinutes(30)); // every write brings its own
        this.local = node.map(MAP, Codecs.utf8(), new SessionFormat(), options);
        this.visible = local.withReadYourWrites();
        this.watchers = new KeyWatchers(local::get);
        this.node = node;
        this.rule = requiresMajority ? Rule.LENIENT : Rule.NO_MAJORITY;
        LongSupplier correction = () -> node.clockCorrection().toMillis();
        this.clock = () -> systemClock.getAsLong() + correction.getAsLong();
        this.events = new SessionEvents(clock);
        this.context = new ClusterSession.Context(
                attributes, indexes, Collections.synchronizedMap(new WeakHashMap<>()), events, clock, correction);
        this.timer = timer;
        this.maxBytes = maxBytes;
    }

    /** Follows the map's changes until the node stops. */
    void start() {
        watch(Disposables.single());
    }

    /** Also reports each session that is created or ends from now on. The listener must not block. */
    void start(Consumer<SessionTracker.Transition> listener) {
        SessionTracker started = new SessionTracker(listener, clock);
        tracker = started;
        watch(Flux.interval(EXPIRY_INTERVAL, timer)
                .onBackpressureDrop()
                .filter(tick -> started.hasDue())
                .concatMap(tick -> expire(started), 0)
                .subscribe());
    }

    /** Catches up first, because another member may have served a request of a session that looks idle here. */
    private Mono<Void> expire(SessionTracker tracker) {
        long now = clock.getAsLong();
        return catchUp()
                .doOnSuccess(current -> tracker.advanceTo(now).forEach(this::refresh))
                .onErrorComplete();
    }

    private void watch(Disposable expiryTimer) {
        WatchBarrier barrier = new WatchBarrier();
        indexed = barrier;
        index.clear();
        local.watch()
                .contextWrite(Context.of(WatchBarrier.class, barrier))
                .doFinally(end -> barrier.close())
                .doFinally(end -> expiryTimer.dispose())
                .subscribe(event -> {
                    if (event instanceof MapEvent.Changed<String, SessionFamily> changed) {
                        onChange(changed.change());
                    }
                });
    }

    private void onChange(MapChange<String, SessionFamily> change) {
        refresh(change.key());
        if (!change.siblings().isEmpty()) {
            // A concurrent write that lost to a logout could outlive it, since each expires separately.
            write(local, change.key(), family -> hasSuperseded(change.key(), family) ? family : null)
                    .onErrorComplete()
                    .subscribe();
        }
    }

    private boolean hasSuperseded(String key, @Nullable SessionFamily merged) {
        return merged != null && local.siblings(key).stream().anyMatch(merged::supersedes);
    }

    private void refresh(String key) {
        try {
            index.refresh(key, local::get);
            watchers.onChange(key);
            SessionTracker current = tracker;
            if (current != null) {
                current.refresh(key, local::get);
            }
        } catch (UnreadableEntryException reportedByTheMap) {
            // A request that needs this session gets 503.
        }
    }

    Session create(Duration timeout) {
        return ClusterSession.create(context, timeout);
    }

    /** Emits the session, or nothing if it certainly does not exist. */
    Mono<Session> find(String id) {
        return orUnavailable(Mono.defer(() -> {
            if (!SessionIds.isWellFormed(id)) {
                return Mono.empty();
            }
            // A miss makes Spring discard the cookie, so catch up with the other members before reporting one.
            return latest(SessionIds.key(id), true)
                    .mapNotNull(family -> read(family, id))
                    .switchIfEmpty(catchUp().then(Mono.fromSupplier(() -> read(id))));
        }));
    }

    private Mono<SessionFamily> latest(String key, boolean usesLease) {
        if (!node.initialSync().isReady()) {
            return Mono.error(new IllegalStateException("This instance has not completed its initial sync"));
        }
        return local.getLatest(key)
                .contextWrite(options(usesLease))
                // A cluster that is too large for links between all members has no leases.
                .onErrorResume(
                        error -> error instanceof NotConfirmedException
                                && node.members().size() - 1 > node.maxLinks(),
                        error -> local.caughtUp(Replicas.to(2), Duration.ofSeconds(2))
                                .then(Mono.fromSupplier(() -> local.get(key))));
    }

    private Context options(boolean usesLease) {
        return Context.of(LeasedReader.Options.class, new LeasedReader.Options(rule, usesLease));
    }

    /** Also fetches the access times, whose writes do not wait for other members. */
    private Mono<Void> catchUp() {
        return Mono.defer(() -> latest("", false)).then();
    }

    private @Nullable Session read(String id) {
        return read(local.get(SessionIds.key(id)), id);
    }

    private @Nullable Session read(@Nullable SessionFamily family, String id) {
        StoredSession stored = family == null ? null : family.find(id);
        return family == null || stored == null || stored.expiry() <= clock.getAsLong()
                ? null
                : toSession(stored, family.logouts());
    }

    Session toSession(StoredSession stored, int logouts) {
        return new ClusterSession(context, stored, logouts);
    }

    Mono<Map<String, Session>> findByIndex(@Nullable String indexName, @Nullable String principal) {
        if (indexName == null || principal == null || !ClusterSession.PRINCIPAL_INDEXES.contains(indexName)) {
            return Mono.just(Map.of());
        }
        return orUnavailable(catchUp()
                .then(Mono.defer(() -> indexed.await()))
                .thenMany(Flux.defer(() -> Flux.fromIterable(index.keysOf(principal))))
                .mapNotNull(local::get)
                .flatMapIterable(SessionFamily::sessions)
                .filter(stored -> principal.equals(stored.principal()))
                .mapNotNull(stored -> read(stored.id()))
                .collectMap(Session::getId, session -> session, LinkedHashMap::new));
    }

    /** Stores a session's changes, unless it has ended since it was loaded. */
    Mono<Void> save(Session session) {
        if (!(session instanceof ClusterSession own)) {
            return Mono.error(new IllegalArgumentException("This repository did not create the " + session.getClass()));
        }
        return Mono.defer(() -> own.isEnded()
                        ? delete(own.getId()).doOnSuccess(done -> own.deleted())
                        : save(own, own.change()))
                .doOnError(failure -> own.discardChanges());
    }

    private Mono<Void> save(ClusterSession session, SessionChange change) {
        String key = SessionIds.key(change.id());
        Function<@Nullable SessionFamily, @Nullable SessionFamily> apply =
                family -> SessionFamily.apply(family, change, clock.getAsLong());
        if (change.changesOnlyAccessTime()) {
            return saveAccessTime(session, change, write(local, key, apply));
        }
        return orUnavailable(write(visible, key, family -> admit(family, apply.apply(family))))
                .onErrorMap(IllegalArgumentException.class, failure -> oversized(change, failure))
                .switchIfEmpty(Mono.fromRunnable(session::discardChanges))
                .doOnNext(family -> session.saved(change))
                .flatMap(family -> change.isLogout() ? Mono.empty() : evict());
    }

    /** Most requests need no write: only those after a while, and those that change which login was used last. */
    private Mono<Void> saveAccessTime(ClusterSession session, SessionChange change, Mono<SessionFamily> write) {
        // The next request tries again, so a failure need not fail this one.
        Mono<Void> saved = write.doOnNext(family -> session.saved(change))
                .onErrorComplete()
                .then();
        long lag = change.accessed() - change.base().accessed();
        if (lag > change.base().accessInterval()) {
            return saved;
        }
        String principal = lag > LOGIN_ORDER_MILLIS ? change.base().principal() : null;
        if (principal != null && index.hasLaterLogin(principal, SessionIds.key(change.id()))) {
            saved.subscribe(); // the session does not depend on it, so the request need not wait
        }
        return Mono.empty();
    }

    /** Refuses growth that evictions cannot make room for. A logout is never refused. */
    private @Nullable SessionFamily admit(@Nullable SessionFamily before, @Nullable SessionFamily after) {
        boolean wasLogin = before != null && !before.isAnonymous();
        if (after == null || (before != null && after.logouts() > before.logouts())) {
            return after;
        }
        long growth = after.weight() - (before != null && wasLogin ? before.weight() : 0);
        long used = index.loginBytes();
        if (growth > 0 && used + growth > (wasLogin ? maxBytes : maxBytes * NEW_SESSION_SHARE)) {
            throw new StateFullException("No room for a session of " + after.weight() + " bytes: logins take " + used
                    + " of " + maxBytes + " bytes. Raise grapevine.sessions.max-size, or shorten the session timeout");
        }
        return after;
    }

    private Mono<Void> evict() {
        return Flux.fromIterable(index.shrinkTo(maxBytes))
                .flatMap(key -> local.update(key, family -> family == null || family.isAnonymous() ? null : family)
                        .doOnSuccess(kept -> events.report(
                                Event.EVICTED,
                                "Evicting anonymous sessions to stay within grapevine.sessions.max-size"))
                        .onErrorComplete()
                        .doFinally(end -> refresh(key)))
                .then();
    }

    private IllegalArgumentException oversized(SessionChange change, IllegalArgumentException failure) {
        List<String> names = change.fields().keySet().stream()
                .filter(name -> name.startsWith(StoredSession.ATTRIBUTE_PREFIX))
                .map(name -> name.substring(StoredSession.ATTRIBUTE_PREFIX.length()))
                .toList();
        String message =
                "The session is too large, so its attributes " + names + " were not saved. " + failure.getMessage();
        events.report(Event.OVERSIZED, message);
        return new IllegalArgumentException(message);
    }

    /** Ends a session under all of its ids, also those that concurrent requests give it. Ignores an id that was replaced. */
    Mono<Void> delete(String id) {
        if (!SessionIds.isWellFormed(id)) {
            return Mono.empty();
        }
        String storedId = context.storedIds().getOrDefault(id, id); // the caller may not have saved its id change
        Mono<SessionFamily> write = write(
                visible,
                SessionIds.key(id),
                family -> family == null || (family.find(id) == null && family.find(storedId) == null)
                        ? null
                        : family.delete(clock.getAsLong()));
        // A stale replica could still hold an id that was replaced. If catching up fails, the logout comes first.
        Mono<Void> current = Mono.defer(() -> latest(SessionIds.key(id), true))
                .onErrorComplete()
                .then();
        return orUnavailable(current.then(write)
                .switchIfEmpty(catchUp().then(write))
                .switchIfEmpty(awaitConcurrentLogout())
                .then());
    }

    @Override
    public Mono<Void> whenEnded(Function<String, @Nullable Object> session) {
        if (!(session.apply(Baseline.ATTRIBUTE) instanceof Baseline baseline)) {
            return Mono.never(); // another store's session
        }
        // A new session is absent until its response commits.
        AtomicBoolean wasStored = new AtomicBoolean(!baseline.isNew());
        Mono<Void> changed = watchers.when(baseline.key(), family -> {
            if (family == null) {
                return wasStored.get();
            }
            wasStored.set(true);
            return family.isDeleted() || family.logouts() > baseline.logouts();
        });
        return changed.or(whenExpired(baseline.key()));
    }

    /** The map keeps an expired entry for a while, so no change reports the expiry in time. */
    private Mono<Void> whenExpired(String key) {
        return Mono.defer(() -> {
                    long remaining = remainingMillis(key);
                    return Mono.delay(Duration.ofMillis(Math.max(0, remaining)), timer)
                            .thenReturn(remaining <= 0);
                })
                .repeat()
                .any(hasExpired -> hasExpired)
                .then();
    }

    private long remainingMillis(String key) {
        SessionFamily family = local.get(key);
        return family == null ? UNSAVED_RECHECK.toMillis() : family.lastExpiry() - clock.getAsLong();
    }

    /** A deletion that writes nothing may have met another one, which the holders of a {@link ReadLease} still lack. */
    private Mono<SessionFamily> awaitConcurrentLogout() {
        return local.awaitConverged(ReadLease.LENGTH)
                .onErrorComplete(NotConfirmedException.class)
                .then(Mono.empty());
    }

    /** Emits the written value. If the function returns null, nothing is written. */
    private Mono<SessionFamily> write(
            ReplicatedMap<String, SessionFamily> map,
            String key,
            Function<@Nullable SessionFamily, @Nullable SessionFamily> change) {
        return map.update(
                        key,
                        family -> {
                            SessionFamily next = change.apply(family);
                            if (next == null) {
                                throw new NoWriteException();
                            }
                            return next;
                        },
                        family -> Duration.ofMillis(Math.max(1, family.expiry() - clock.getAsLong())))
                .contextWrite(options(true))
                .onErrorComplete(NoWriteException.class)
                .doOnNext(family -> refresh(key));
    }

    private <T> Mono<T> orUnavailable(Mono<T> call) {
        return call.onErrorMap(failure -> !(failure instanceof IllegalArgumentException), failure -> {
            String reason = "Sessions are unavailable: " + failure.getMessage();
            events.report(failure instanceof StateFullException ? Event.FULL : Event.UNAVAILABLE, reason);
            return new SessionUnavailableException(reason);
        });
    }

    /** Names the cause without the error's message, which may quote a key. */
    @Override
    public Map<String, Object> healthDetails() {
        if (rule == Rule.LENIENT
                && node.trackedQuorum().filter(this::isRefusedFor).isPresent()) {
            return Map.of("sessions", "no-majority");
        } else if (events.isRecent(Event.FULL)) {
            return Map.of("sessions", "full");
        }
        return events.isRecent(Event.UNAVAILABLE) ? Map.of("sessions", "unavailable") : Map.of();
    }

    /** Without a floor, the survivors of ended voters continue, and only a failed request tells the two cases apart. */
    private boolean isRefusedFor(Quorum quorum) {
        int voters = node.members().size() + quorum.absent().size();
        return !quorum.isMajority() && (quorum.expected() >= 3 || (voters >= 3 && events.isRecent(Event.UNAVAILABLE)));
    }

    SessionEvents events() {
        return events;
    }

    long bytes() {
        return index.bytes();
    }

    long maxBytes() {
        return maxBytes;
    }
}
