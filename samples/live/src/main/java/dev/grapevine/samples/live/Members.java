package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Flux;

/** This instance's view of the membership. */
@Component
class Members {

    /** A membership event as sent to the page. */
    record View(String change, String id, String name, String address, String http, String pid, long since) {}

    /** The identity of the instance that serves the page. */
    record Hello(String cluster, View self) {}

    private final Grapevine grapevine;

    Members(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    Hello hello() {
        return new Hello(grapevine.cluster(), view(MembershipEvent.Type.JOINED, grapevine.self()));
    }

    /** Emits the current members, then every change. */
    Flux<View> changes() {
        return grapevine.membership().map(event -> view(event.type(), event.member()));
    }

    private static View view(MembershipEvent.Type change, Member member) {
        return new View(
                change.name(),
                member.id().toString(),
                member.name(),
                member.address().toString(),
                member.metadata().getOrDefault("http.port", ""),
                member.metadata().getOrDefault("pid", ""),
                member.origin().epoch());
    }
}
