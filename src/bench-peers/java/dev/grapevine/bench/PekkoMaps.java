package dev.grapevine.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ddata.DistributedData;
import org.apache.pekko.cluster.ddata.Key;
import org.apache.pekko.cluster.ddata.LWWRegister;
import org.apache.pekko.cluster.ddata.LWWRegisterKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.ddata.SelfUniqueAddress;
import org.apache.pekko.pattern.Patterns;

/**
 * Pekko's distributed data: a last-writer-wins register for each key, since a map of its own goes as one message. Written to all
 * directly, as otherwise each round of gossip carries a few; 1,000 writes under way. A read asks the replicator, an actor.
 */
final class PekkoMaps implements Maps {

    private static final int UNDER_WAY = 1_000;

    private final List<ActorSystem> systems = new ArrayList<>();

    PekkoMaps(Placement placement) {
        placement
                .here()
                .forEach(member -> systems.add(ActorSystem.create("bench", PekkoFanout.config(placement, member))));
        systems.forEach(DistributedData::get);
        for (ActorSystem system : systems) {
            while (Cluster.get(system).readView().members().size() < placement.members()) {
                Thread.onSpinWait();
            }
        }
    }

    private static Key<LWWRegister<String>> register(String key) {
        return LWWRegisterKey.create(key);
    }

    @Override
    public void put(int member, List<Map.Entry<String, String>> entries) throws InterruptedException {
        DistributedData data = DistributedData.get(systems.get(member));
        SelfUniqueAddress self = data.selfUniqueAddress();
        Semaphore free = new Semaphore(UNDER_WAY);
        for (Map.Entry<String, String> entry : entries) {
            free.acquire();
            ask(
                            data.replicator(),
                            new Replicator.Update<>(
                                    register(entry.getKey()),
                                    LWWRegister.create(self, entry.getValue()),
                                    new Replicator.WriteAll(Fanout.PATIENCE),
                                    register -> register.withValue(self, entry.getValue())))
                    .whenComplete((done, failed) -> free.release());
        }
        free.acquire(UNDER_WAY);
    }

    private static CompletionStage<Object> ask(ActorRef replicator, Object message) {
        return Patterns.ask(replicator, message, Fanout.PATIENCE);
    }

    @Override
    public String get(int member, String key) {
        Key<LWWRegister<String>> register = register(key);
        Object answer = ask(
                        DistributedData.get(systems.get(member)).replicator(),
                        new Replicator.Get<>(register, Replicator.readLocal()))
                .toCompletableFuture()
                .join();
        return answer instanceof Replicator.GetSuccess<?> found
                ? (String) ((LWWRegister<?>) found.dataValue()).getValue()
                : null;
    }

    @Override
    public void close() {
        systems.forEach(ActorSystem::terminate);
    }
}
