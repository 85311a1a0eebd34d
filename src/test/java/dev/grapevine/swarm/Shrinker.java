package dev.grapevine.swarm;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Removes faults, features, hosts and members from a plan for as long as it still fails. */
final class Shrinker {

    private Shrinker() {}

    static Plan shrink(Plan plan, Predicate<Plan> fails) {
        Plan smallest = plan;
        List<Plan> candidates = smaller(plan);
        // After a success the search continues in place, since the earlier candidates will probably pass again.
        for (int next = 0, passed = 0; passed < candidates.size(); ) {
            next %= candidates.size();
            if (fails.test(candidates.get(next))) {
                smallest = candidates.get(next);
                candidates = smaller(smallest);
                passed = 0;
            } else {
                next++;
                passed++;
            }
        }
        return smallest;
    }

    private static List<Plan> smaller(Plan plan) {
        List<Plan> plans = new ArrayList<>();
        int count = plan.faults().size();
        for (int chunk = count / 2; chunk > 1; chunk /= 2) {
            for (int end = count; end >= chunk; end -= chunk) {
                List<Fault> faults = new ArrayList<>(plan.faults());
                faults.subList(end - chunk, end).clear();
                plans.add(plan.withFaults(faults));
            }
        }
        for (Feature feature : plan.features()) {
            plans.add(new Plan(plan.seed(), plan.members(), without(plan.features(), feature), plan.faults()));
        }
        plan.faults().forEach(fault -> plans.add(plan.withFaults(without(plan.faults(), fault))));
        for (Fault fault : plan.faults()) {
            for (int host : fault.hosts().size() > 1 ? fault.hosts() : List.<Integer>of()) {
                List<Fault> faults = new ArrayList<>(plan.faults());
                faults.set(faults.indexOf(fault), fault.withHosts(without(fault.hosts(), host)));
                plans.add(plan.withFaults(faults));
            }
        }
        int last = plan.members() - 1;
        if (last > 0 && plan.faults().stream().noneMatch(fault -> fault.hosts().contains(last))) {
            plans.add(new Plan(plan.seed(), last, plan.features(), plan.faults()));
        }
        return plans;
    }

    private static <T> List<T> without(List<T> all, T removed) {
        return all.stream().filter(element -> !element.equals(removed)).toList();
    }
}
