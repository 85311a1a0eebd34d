package dev.grapevine.process;

import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.OutcomeUnknownException;
import java.util.ArrayList;
import java.util.List;

/**
 * Requests to a service. The promises are:
 *
 * <ul>
 *   <li>A request runs at most once, and a reply is that of its own run.
 *   <li>A request fails only in an outage or a fault, with {@link NoResponderException} if it has not run, or else with
 *       {@link OutcomeUnknownException}.
 * </ul>
 */
final class RequestWorkload implements DeploymentWorkload {

    static final String HANDLED = "handled";

    private final DeploymentLedger ledger;

    RequestWorkload(DeploymentLedger ledger) {
        this.ledger = ledger;
    }

    @Override
    public String kind() {
        return "request";
    }

    @Override
    public String path(Operation request) {
        return "/prices/" + request.id();
    }

    @Override
    public boolean mayFail(Operation request) {
        return (ledger.overlaps(Impact.OUTAGE, request) || ledger.overlaps(Impact.FAULT, request))
                && (failedWith(NoResponderException.class, request)
                        || failedWith(OutcomeUnknownException.class, request));
    }

    private static boolean failedWith(Class<?> error, Operation request) {
        return request.response().startsWith(error.getName());
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        List<Operation> requests = ledger.operations(kind());
        ledger.effects.refresh();
        List<String> violations = new ArrayList<>();
        for (Operation request : requests) {
            int runs = ledger.effects.of(HANDLED, request.id()).size();
            int min = request.isAccepted() ? 1 : 0;
            int max = failedWith(NoResponderException.class, request) ? 0 : 1;
            if (runs < min || runs > max) {
                violations.add(ledger.describe(request, "ran " + runs + " times"));
            }
            if (request.isAccepted() && !request.response().equals(request.id())) {
                violations.add(ledger.describe(request, "received a wrong reply"));
            }
        }
        return violations;
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        return List.of(); // a request ends with its HTTP response
    }
}
