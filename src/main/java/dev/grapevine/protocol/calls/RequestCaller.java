package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Routes this member's requests and matches their replies. A request is sent again only after a responder has stated
 * that it did not run it, so it runs at most once.
 */
final class RequestCaller {

    /** The longest wait for responders that may exist but are not known yet. At most half of a call's timeout is used. */
    private static final long DISCOVERY_NANOS = 3_000_000_000L;

    private static final class OpenRequest {
        private final CallCommand.Request request;

        /** Whether the request only looks up the responders. */
        private final boolean isLookup;

        /** The deadline; for a stream without a timeout, only until it has been sent. */
        private final long deadline;

        private final long discoveryDeadline;

        /** The replies of a stream that were requested and have not arrived. */
        private int demand;

        private boolean hasReplies;
        private @Nullable Responder responder;

        OpenRequest(CallCommand.Request request, boolean isLookup, long now) {
            long timeout = request.timeout() == 0 ? CallCore.START_NANOS : request.timeout();
            this.request = request;
            this.isLookup = isLookup;
            this.deadline = now + timeout;
            this.discoveryDeadline = now + Math.min(DISCOVERY_NANOS, timeout / 2);
            this.demand = request.demand();
        }

        boolean isStream() {
            return request.demand() > 0;
        }
    }

    private static final String TOO_MANY_MEMBERS =
            ". The cluster has more members than maxConnections (grapevine.links.max-connections) allows links to";

    private final SessionTable sessions;
    private final Directory directory;
    private final ClusterView cluster;
    private final CallStep step;

    private final RequestBalancer balancer;

    private final Map<Long, OpenRequest> open = new LinkedHashMap<>();

    /** The open requests that have no responder yet. */
    private final Set<OpenRequest> parked = new LinkedHashSet<>();

    RequestCaller(SessionTable sessions, Directory directory, ClusterView cluster, CallStep step) {
        this.sessions = sessions;
        this.directory = directory;
        this.cluster = cluster;
        this.step = step;
        this.balancer = new RequestBalancer(sessions, directory, step);
    }

    boolean isIdle() {
        return open.isEmpty();
    }

    void request(CallCommand.Request request) {
        begin(new OpenRequest(request, false, step.now()));
    }

    void locate(CallCommand.Locate locate) {
        var request = new CallCommand.Request(locate.id(), locate.name(), locate.timeout(), 0, null, null, Bytes.EMPTY);
        begin(new OpenRequest(request, true, step.now()));
    }

    private void begin(OpenRequest call) {
        open.put(call.request.id(), call);
        routeOrPark(call);
    }

    private void routeOrPark(OpenRequest call) {
        if (!route(call)) {
            parked.add(call);
            step.tickSoon();
        }
    }

    boolean hasParked() {
        return !parked.isEmpty();
    }

    boolean lacksResponder() {
        return parked.stream().anyMatch(call -> candidates(call.request).isEmpty());
    }

    void routeParked() {
        if (!parked.isEmpty()) {
            List<OpenRequest> waiting = List.copyOf(parked);
            parked.clear();
            waiting.forEach(this::routeOrPark);
        }
    }

    /** Sends or ends a request, or returns false if it has to wait. */
    private boolean route(OpenRequest call) {
        CallCommand.Request request = call.request;
        List<Member> candidates = candidates(request);
        boolean isLate = step.hasPassed(call.deadline);
        if (!isLate && awaitsDiscovery(call, candidates.isEmpty())) {
            return false;
        }
        if (call.isLookup) {
            step.emit(new CallEvent.Located(request.id(), candidates));
        } else if (candidates.isEmpty()) {
            fail(call, Cause.NO_RESPONDER, unlinkedMember(request));
        } else if (isLate) {
            fail(
                    call,
                    Cause.UNREACHABLE,
                    cluster.peers().present().size() - 1 > cluster.maxLinks()
                            ? Bytes.utf8(TOO_MANY_MEMBERS)
                            : Bytes.EMPTY);
        } else {
            Responder responder = select(request, candidates);
            if (responder == null) {
                return false;
            }
            send(call, responder);
        }
        return true;
    }

    /** Returns the name of a member that may be a responder, but cannot state its offers for lack of a link. */
    private Bytes unlinkedMember(CallCommand.Request request) {
        if (cluster.isPartial()) {
            return Bytes.EMPTY; // the index lists the responders without a link
        }
        return cluster.peers().present().values().stream()
                .filter(member -> request.member() == null || member.id().equals(request.member()))
                .filter(member -> !sessions.hasLink(member.origin()))
                .findFirst()
                .map(member -> Bytes.utf8(member.name()))
                .orElse(Bytes.EMPTY);
    }

    private List<Member> candidates(CallCommand.Request request) {
        List<Member> members = directory.members(request.name());
        return request.member() == null
                ? members
                : members.stream()
                        .filter(member -> member.id().equals(request.member()))
                        .toList();
    }

    /** Returns whether the result of routing could still be changed by offers that are on their way. */
    private boolean awaitsDiscovery(OpenRequest call, boolean hasNoCandidate) {
        boolean isEarly = !step.hasPassed(call.discoveryDeadline);
        if (hasNoCandidate) {
            return !directory.isComplete() || (isEarly && cluster.isPartial());
        }
        return (call.isLookup || call.request.key() != null) && isEarly && !directory.isComplete();
    }

    private @Nullable Responder select(CallCommand.Request request, List<Member> candidates) {
        if (request.key() != null) {
            return directory.at(request.name(), Objects.requireNonNull(Rendezvous.owner(request.key(), candidates)));
        } else if (request.member() != null) {
            return directory.at(request.name(), candidates.get(candidates.size() - 1)); // its latest epoch
        }
        Responder best = directory.leastBusy(request.name(), directory::isHealthy);
        best = best != null ? best : directory.leastBusy(request.name(), directory::isReachable);
        return best != null ? best : directory.leastBusy(request.name(), any -> true);
    }

    private void send(OpenRequest call, Responder responder) {
        CallCommand.Request request = call.request;
        call.responder = responder;
        responder.callOpened(step.now());
        step.tickBy(call.deadline);
        long timeout = request.timeout() == 0 ? 0 : call.deadline - step.now();
        sessions.send(
                responder.session,
                new CallMessage.Call(request.id(), request.name(), timeout, call.demand, 0, request.payload()));
    }

    void more(CallCommand.More more) {
        OpenRequest call = open.get(more.id());
        if (call != null) {
            call.demand += more.demand();
            if (call.responder != null) {
                sessions.send(call.responder.session, new CallMessage.More(more.id(), more.demand()));
            }
        }
    }

    /** Returns whether the id belongs to an open request. */
    boolean cancel(long id) {
        OpenRequest call = open.get(id);
        if (call != null) {
            abort(call, Cause.CANCELLED, Bytes.EMPTY);
        }
        return call != null;
    }

    /** Returns whether the reply belongs to an open request. */
    boolean replied(Session session, Reply reply) {
        OpenRequest call = open.get(reply.id());
        Responder responder = call == null ? null : call.responder;
        if (call == null || responder == null) {
            return false;
        }
        if (responder.session != session) {
            step.reject(RejectReason.FORGED_ORIGIN, session, "reply to a call that was sent to another member");
            return true;
        }
        if (reply.status() == CallMessage.Status.FAILED) {
            responder.requestFailed(step.now());
        } else if (reply.status() == CallMessage.Status.LAST || reply.status() == CallMessage.Status.COMPLETED) {
            responder.requestSucceeded();
        }
        switch (reply.status()) {
            case VALUE, LAST -> value(call, responder, reply);
            case COMPLETED -> end(call, new CallEvent.Completed(reply.id()));
            case FAILED, FAILED_PERMANENTLY, UNDECODABLE -> fail(call, Cause.HANDLER_FAILED, reply.payload());
            case TIMED_OUT -> fail(call, Cause.TIMED_OUT, Bytes.EMPTY);
            case ABANDONED -> fail(call, Cause.ABANDONED, Bytes.EMPTY);
            case BUSY, NOT_SERVED -> refused(call, responder, reply.status());
        }
        return true;
    }

    private void value(OpenRequest call, Responder responder, Reply reply) {
        if (reply.status() == CallMessage.Status.LAST && !call.isStream()) {
            end(call, new CallEvent.Replied(reply.id(), responder.member(), reply.payload()));
        } else if (reply.status() == CallMessage.Status.VALUE && call.demand > 0) {
            call.demand--;
            call.hasReplies = true;
            step.emit(new CallEvent.Next(reply.id(), responder.member(), reply.payload()));
        } else {
            violated(call, responder, "more replies than were requested");
        }
    }

    private void refused(OpenRequest call, Responder responder, CallMessage.Status status) {
        Responder target = balancer.remove(call.request.id());
        if (call.hasReplies) {
            violated(call, responder, "a refusal after a reply");
        } else if (status == CallMessage.Status.NOT_SERVED) {
            directory.remove(responder);
            resend(call, responder, null);
        } else if (target == null || step.hasPassed(call.deadline)) {
            fail(call, Cause.OVERLOADED, Bytes.EMPTY);
        } else {
            resend(call, responder, target);
        }
    }

    private void resend(OpenRequest call, Responder previous, @Nullable Responder target) {
        previous.callClosed();
        call.responder = null;
        if (target != null && RequestBalancer.isOffered(target) && target.session.acceptsCalls()) {
            send(call, target);
            balancer.ask(target.name);
        } else {
            routeOrPark(call);
        }
    }

    /** A request with a key or a member stays where it is. */
    void waiting(Session session, CallMessage.Waiting notice) {
        OpenRequest call = open.get(notice.id());
        if (call == null || call.responder == null || call.responder.session != session) {
            return;
        }
        if (!notice.isWaiting()) {
            balancer.remove(notice.id());
        } else if (call.request.key() == null && call.request.member() == null) {
            balancer.add(notice.id(), call.responder);
        }
    }

    void granted(Session session, CallMessage.Grant grant) {
        balancer.granted(session, grant);
    }

    private void violated(OpenRequest call, Responder responder, String violation) {
        step.reject(RejectReason.UNREQUESTED_CHUNK, responder.session, violation);
        abort(call, Cause.HANDLER_FAILED, Bytes.utf8("The responder sent " + violation));
    }

    void sessionEnded(Session session) {
        if (session.openCalls > 0) {
            select(call -> call.responder != null && call.responder.session == session)
                    .forEach(call -> fail(call, Cause.RESPONDER_LOST, step.recentPause()));
        }
    }

    void tick() {
        for (OpenRequest call : new ArrayList<>(open.values())) {
            boolean canTimeOut = call.request.timeout() != 0 && !parked.contains(call);
            if (canTimeOut && step.hasPassed(call.deadline)) {
                abort(call, Cause.TIMED_OUT, Bytes.EMPTY);
            } else if (canTimeOut) {
                step.tickBy(call.deadline);
            }
        }
        balancer.tick();
    }

    /** Fails the streams, or all requests. */
    void stop(boolean onlyStreams) {
        for (OpenRequest call : select(any -> any.isStream() || !onlyStreams)) {
            if (call.responder == null) {
                fail(call, Cause.UNREACHABLE, Bytes.utf8(" of this node's stop"));
            } else {
                abort(call, Cause.STOPPED, Bytes.EMPTY);
            }
        }
    }

    private List<OpenRequest> select(Predicate<OpenRequest> condition) {
        return open.values().stream().filter(condition).toList();
    }

    /** Fails a request and cancels its handler. */
    private void abort(OpenRequest call, Cause cause, Bytes detail) {
        if (call.responder != null) {
            sessions.send(call.responder.session, new CallMessage.More(call.request.id(), 0));
        }
        fail(call, cause, detail);
    }

    private void fail(OpenRequest call, Cause cause, Bytes detail) {
        Member responder = call.responder == null ? null : call.responder.member();
        end(call, new CallEvent.Failed(call.request.id(), cause, responder, detail, 0));
    }

    private void end(OpenRequest call, CallEvent.Terminal event) {
        open.remove(call.request.id());
        balancer.remove(call.request.id());
        if (call.responder == null) {
            parked.remove(call);
        } else {
            call.responder.callClosed();
        }
        step.emit(event);
    }
}
