package dev.grapevine.protocol.stores;

import static dev.grapevine.internal.Hashes.splitMix;

import dev.grapevine.crdt.DotMap;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.IdleSummary;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry.Store;
import dev.grapevine.protocol.stores.replica.Horizon;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Runs the anti-entropy rounds of the stores that have backed off fully. It passes through their names once per
 * {@code maxSyncInterval}, and sends one hash for each page to a random peer. Digests follow only if the peer's hash
 * differs. An equal hash counts as a comparison of each store, but wakes none.
 */
final class IdleStoreSync {

    private final StoreRegistry stores;
    private final List<Origin> links;
    private final RandomGenerator random;
    private final long interval;

    private String cursor = "";
    private long nextAt;

    IdleStoreSync(
            StoreRegistry stores, List<Origin> links, AntiEntropySettings settings, RandomGenerator random, Time now) {
        this.stores = stores;
        this.links = links;
        this.random = random;
        this.interval = settings.maxSyncInterval().toNanos();
        this.nextAt = now.nanos();
    }

    void tick(Time now, Effects out) {
        if (links.isEmpty() || stores.isEmpty()) {
            nextAt = now.nanos();
            return;
        }
        nextAt = now.nanos() - Math.min(now.nanos() - nextAt, interval); // a pause is made up for by one pass
        while (now.nanos() - nextAt >= 0) {
            List<Store> page = stores.from(cursor, IdleSummary.MAX_STORES);
            cursor = page.size() < IdleSummary.MAX_STORES
                    ? ""
                    : page.get(page.size() - 1).name() + '\0';
            nextAt += Math.max(
                            1,
                            SyncSchedule.jittered(interval, random)
                                    / stores.all().size())
                    * page.size();
            compare(page, links.get(random.nextInt(links.size())), out);
        }
    }

    private void compare(List<Store> page, Origin peer, Effects out) {
        List<Store> idle = new ArrayList<>(page.size());
        List<String> except = new ArrayList<>();
        for (Store store : page) {
            if (store.sync().hasBackedOff()) {
                idle.add(store);
            } else {
                except.add(store.name());
            }
        }
        if (idle.size() > 1) {
            String last = idle.get(idle.size() - 1).name();
            out.add(new Effect.Send(
                    peer, Lane.DATA, new IdleSummary(idle.get(0).name(), last, except, hash(idle), false)));
        } else {
            idle.forEach(store -> store.sync().compareWith(peer, out));
        }
    }

    void receive(Origin from, IdleSummary summary, Time now, Effects out) {
        Set<String> except = new HashSet<>(summary.except());
        // If this member has more stores in the range than a page, its own rounds bring them to the sender.
        List<Store> covered = stores.from(summary.store(), IdleSummary.MAX_STORES);
        covered.removeIf(store -> store.name().compareTo(summary.last()) > 0
                || except.contains(store.name())
                || store.replica().map().entries().size() == 0);
        if (summary.differs()) {
            covered.forEach(store -> store.sync().compareWith(from, out));
        } else if (hash(covered) != summary.hash()) {
            out.add(new Effect.Send(
                    from, Lane.DATA, new IdleSummary(summary.store(), summary.last(), summary.except(), 0, true)));
        } else if (!covered.isEmpty()) {
            covered.forEach(store -> store.sync().foundEqual(from, now, out));
            out.add(new Effect.Noted(ProtocolEvent.SYNC_EQUAL, covered.size()));
        }
    }

    private static long hash(List<Store> covered) {
        long sum = 0;
        for (Store store : covered) {
            DotMap map = store.replica().map();
            sum += splitMix(splitMix(Horizon.hash(store.name()) ^ map.context().hash())
                    ^ map.entries().sum());
        }
        return sum;
    }
}
