package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds other responders for this member's requests that wait at a full one. A caller knows only its own load, so it
 * asks the responders for their spare capacity, and withdraws no more requests than they have granted.
 */
final class RequestBalancer {

    private static final class WaitingRequest {
        private final Responder responder;

        /** Where the request goes if its responder returns it; null until it is withdrawn. */
        private @Nullable Responder target;

        WaitingRequest(Responder responder) {
            this.responder = responder;
        }

        boolean canMoveTo(Responder other) {
            return target == null && responder.name.equals(other.name) && responder.session != other.session;
        }
    }

    private final SessionTable sessions;
    private final Directory directory;
    private final CallStep step;

    /** A subset of the open requests, by id and oldest first. */
    private final Map<Long, WaitingRequest> waiting = new LinkedHashMap<>();

    /** The responders that will send a grant when they have spare capacity. */
    private final Set<Responder> asked = new HashSet<>();

    /** The number of withdrawn requests on their way to each responder, whose next grant must account for them. */
    private final Map<Responder, Integer> inbound = new HashMap<>();

    RequestBalancer(SessionTable sessions, Directory directory, CallStep step) {
        this.sessions = sessions;
        this.directory = directory;
        this.step = step;
    }

    void add(long id, Responder responder) {
        waiting.putIfAbsent(id, new WaitingRequest(responder));
        step.tickSoon();
    }

    /** Removes a request that has started, ended or been returned. Returns its target if it was withdrawn. */
    @Nullable Responder remove(long id) {
        WaitingRequest request = waiting.isEmpty() ? null : waiting.remove(id);
        if (request == null) {
            return null;
        }
        if (waiting.isEmpty()) {
            asked.clear();
        }
        if (request.target != null) {
            inbound.computeIfPresent(request.target, (target, count) -> count == 1 ? null : count - 1);
        }
        return request.target;
    }

    void tick() {
        if (waiting.isEmpty()) {
            return;
        }
        step.tickSoon();
        asked.removeIf(responder -> !isOffered(responder));
        waiting.values().stream()
                .map(request -> request.responder.name)
                .distinct()
                .forEach(this::ask);
    }

    /** Asks the responders of a service for grants. One that fails fast is always idle, and is left out. */
    void ask(CallName service) {
        Predicate<Responder> isEligible =
                other -> !asked.contains(other) && !inbound.containsKey(other) && !other.hasRecentFailures(step.now());
        Responder next;
        while (!waiting.isEmpty() && (next = directory.leastBusy(service, isEligible)) != null) {
            asked.add(next);
            sessions.send(next.session, new CallMessage.GrantEnd(service, true));
        }
    }

    void granted(Session session, CallMessage.Grant grant) {
        Responder target = session.offers.get(grant.name());
        if (target == null || !asked.remove(target) || target.hasRecentFailures(step.now())) {
            return;
        }
        waiting.entrySet().stream()
                .filter(entry -> entry.getValue().canMoveTo(target))
                .limit(grant.jobs())
                .forEach(entry -> withdraw(entry.getKey(), entry.getValue(), target));
    }

    private void withdraw(long id, WaitingRequest request, Responder target) {
        request.target = target;
        inbound.merge(target, 1, Integer::sum);
        sessions.send(request.responder.session, new CallMessage.Withdraw(id));
    }

    static boolean isOffered(Responder responder) {
        return responder.session.offers.get(responder.name) == responder;
    }
}
