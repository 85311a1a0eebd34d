package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.SeedReach;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.quorum.QuorumCore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The stores of one member with their quorum, which never becomes ready. */
@NullMarked
public final class StoreStack implements AntiEntropyCore.Listener, QuorumCore.Node {

    public final AntiEntropyCore stores;
    public final StoreRegistry registry;
    public final QuorumCore quorum;
    private final FakeCluster cluster;

    public StoreStack(
            Origin self, FakeCluster cluster, AntiEntropySettings settings, RandomGenerator random, Time now) {
        this(self, cluster, settings, OriginPruner.Limits.DEFAULT, random, now);
    }

    StoreStack(
            Origin self,
            FakeCluster cluster,
            AntiEntropySettings settings,
            OriginPruner.Limits limits,
            RandomGenerator random,
            Time now) {
        this.cluster = cluster;
        stores = new AntiEntropyCore(self, cluster, this, settings, limits, random, now);
        registry = stores.registry();
        quorum = new QuorumCore(self, cluster, stores, this, now);
    }

    /** Sets the present members, including this one. */
    public void present(Set<Origin> members) {
        cluster.present.clear();
        members.forEach(member -> cluster.present.put(
                member, new Member(member, "member", new Address("127.0.0.1", 7000), "", Map.of())));
    }

    public void restore(Input.Restore restore, Time now, Effects out) {
        stores.restore(restore, now, out);
        quorum.restored(restore);
    }

    public void write(String store, Bytes key, @Nullable Bytes value, Time now, Effects out) {
        stores.localWriter().write(store, List.of(new Input.Write(store, key, value)), now, out);
    }

    public void receive(Origin from, AntiEntropyFrame frame, Time now, Effects out) {
        if (frame instanceof AntiEntropyFrame.AppliedQuery query) {
            quorum.confirmations().answer(from, query, now, out);
        }
        stores.receive(from, frame, now, out);
    }

    public void linkUp(Origin peer, Time now, Effects out) {
        quorum.linkUp(peer, now);
        stores.linkUp(peer, now, out);
    }

    void linkDown(Origin peer, Time now, Effects out) {
        quorum.linkDown(peer, LinkLoss.LOST);
        stores.linkDown(peer, now, out);
    }

    void memberChanged(Origin member, MemberStatus status, Time now) {
        quorum.memberChanged(
                new Member(member, "member", new Address("member", 7946), "", Map.of()), status, now, effect -> {});
    }

    void tick(Time now, Effects out) {
        quorum.protectRenewals(now);
        stores.tick(now, out);
    }

    void pruneOrigins(Set<Origin> members, Time now, Effects out) {
        present(members);
        stores.pruneOrigins(now, out);
    }

    /** Returns the Merkle root hash of a store. */
    long digest(String store) {
        return registry.held(store).sum();
    }

    /** Returns the number of origins in a store's causal context. */
    int named(String name) {
        StoreRegistry.Store store = registry.get(name);
        return store == null ? 0 : store.replica().map().context().origins();
    }

    @Override
    public Voters voters() {
        return quorum.voters();
    }

    @Override
    public void digestReceived(Origin from, String store, CausalContext context, Time now) {}

    @Override
    public void apply(String store, List<Input.Write> writes, Time now) {
        throw new AssertionError("Only a ready member writes the census");
    }

    @Override
    public void ping(Origin peer) {}

    @Override
    public SeedReach seedReach() {
        return new SeedReach(true, false, 0, List.of(), List.of());
    }

    @Override
    public boolean awaitsStoredState() {
        return false;
    }
}
