package dev.grapevine.process;

import dev.grapevine.process.DeployedInstance.Disruption;
import dev.grapevine.process.DeploymentLedger.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Plain writes to a map, each with a new key. The promises are:
 *
 * <ul>
 *   <li>An accepted write reaches every instance, unless its instance is killed before another one has the write.
 *   <li>A write that an audit has found at another instance than its own reaches every instance, and stays.
 *   <li>The map holds only what was written, and no write is refused.
 * </ul>
 */
final class WriteWorkload implements DeploymentWorkload {

    private final DeploymentLedger ledger;
    private final Set<String> found = new HashSet<>();

    WriteWorkload(DeploymentLedger ledger) {
        this.ledger = ledger;
    }

    @Override
    public String kind() {
        return "write";
    }

    @Override
    public String path(Operation write) {
        return "/orders/" + write.id() + "?value=" + value(write);
    }

    private static String value(Operation write) {
        return write.instance() + "-" + write.offeredAt();
    }

    @Override
    public boolean mayFail(Operation write) {
        return false;
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        List<String> violations = new ArrayList<>();
        for (DeployedInstance instance : serving) {
            Map<String, String> entries = new HashMap<>(read(instance));
            ledger.operations(kind()).forEach(write -> entries.remove(write.id(), value(write)));
            entries.forEach((key, value) -> violations.add(instance + " holds the unwritten " + key + "=" + value));
        }
        return violations;
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        List<String> missing = new ArrayList<>();
        for (DeployedInstance instance : serving) {
            Map<String, String> entries = read(instance);
            ledger.operations(kind()).stream()
                    .filter(write -> write.offeredAt() <= cutoff && isOwed(write) && !entries.containsKey(write.id()))
                    .forEach(write -> missing.add(ledger.describe(write, "is missing at " + instance)));
        }
        return missing;
    }

    private boolean isOwed(Operation write) {
        return found.contains(write.id()) || (write.isAccepted() && write.instance().disruption != Disruption.KILLED);
    }

    private Map<String, String> read(DeployedInstance instance) {
        Map<String, String> entries = JsonMapper.shared().readValue(instance.get("/orders"), new TypeReference<>() {});
        // Its writer's own copy is no evidence, because that may be killed before it has sent the write.
        entries.forEach((key, value) -> {
            if (!value.startsWith(instance + "-")) {
                found.add(key);
            }
        });
        return entries;
    }

    @Override
    public String tolerated() {
        return "lost with a killed instance: "
                + ledger.operations(kind()).stream()
                        .filter(write -> write.isAccepted() && !isOwed(write))
                        .count();
    }
}
