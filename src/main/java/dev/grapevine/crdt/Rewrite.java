package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An operation that a replica must reissue when it adopts a different pruned history. The other replicas have pruned
 * the origin of the original operation, and would never accept it.
 *
 * @param key the key
 * @param lost a write of this replica that the others lack, or null to remove what was superseded here
 * @param superseded writes of the key that the others hold and that were superseded here
 */
public record Rewrite(Bytes key, @Nullable Sibling lost, List<Dot> superseded) {

    /**
     * Computes the rewrites before a replica joins a state whose pruned history it adopts. Writes of other pruned
     * origins that the state lacks count as removed there: each member reissues only its own writes, and only those
     * that no other replica has received.
     *
     * @param here the replica, which has {@linkplain DotSet#giveUpFloor() discarded} its floor
     * @param floor the discarded floor
     * @param heard the replica's last own write that another replica has received
     * @param there the state
     * @return the writes and removals to reissue, each kind in key order; none for a new member
     */
    public static List<Rewrite> between(DotMap here, long floor, Dot heard, DotMap.Snapshot there) {
        DotSet theirs = DotSet.of(there.context());
        List<Rewrite> all = new ArrayList<>();
        if (floor == 0 && here.context().forgottenBy(theirs).isEmpty()) {
            return all;
        }
        Iterator<Map.Entry<Bytes, Siblings>> mine = here.entries().iterator(null);
        while (mine.hasNext()) {
            Map.Entry<Bytes, Siblings> entry = mine.next();
            Siblings held = there.entries().get(entry.getKey());
            for (Sibling sibling : entry.getValue().all()) {
                Dot dot = sibling.dot();
                boolean unheard = dot.origin().equals(heard.origin()) && dot.counter() > heard.counter();
                if (unheard && theirs.hasPruned(dot.origin()) && !holds(held, dot)) {
                    all.add(new Rewrite(entry.getKey(), sibling, List.of()));
                }
            }
        }
        Iterator<Map.Entry<Bytes, Siblings>> yours = there.entries().iterator(null);
        while (yours.hasNext()) {
            Map.Entry<Bytes, Siblings> entry = yours.next();
            Siblings held = here.entries().get(entry.getKey());
            List<Dot> gone = new ArrayList<>();
            for (Sibling sibling : entry.getValue().all()) {
                Dot dot = sibling.dot();
                boolean applied = here.context().contains(dot)
                        || (DotSet.isBelow(floor, dot.origin()) && theirs.hasPruned(dot.origin()));
                if (applied && !holds(held, dot)) {
                    gone.add(dot);
                }
            }
            if (!gone.isEmpty()) {
                all.add(new Rewrite(entry.getKey(), null, gone));
            }
        }
        return all;
    }

    private static boolean holds(@Nullable Siblings siblings, Dot dot) {
        return siblings != null && siblings.contains(dot);
    }
}
