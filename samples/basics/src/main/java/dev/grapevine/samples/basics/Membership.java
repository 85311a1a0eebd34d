package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import java.util.Map;
import reactor.core.publisher.Flux;

/** Members find each other through a seed, and see each other join, change and leave. */
public final class Membership {

    public static void main(String[] args) {
        try (Grapevine alice = start("alice")) {
            // The stream starts with the current members. cache() lets the steps below wait on one subscription.
            Flux<MembershipEvent> events =
                    alice.membership().doOnNext(Membership::print).cache();
            events.any(event -> event.member().name().equals("alice")).block();

            try (Grapevine bob = start("bob", alice.self().address().toString())) {
                events.any(event -> event.member().name().equals("bob")).block();
                System.out.println("bob lists "
                        + bob.members().stream().map(Member::name).sorted().toList());

                bob.updateMetadata(Map.of("stage", "canary")).block();
                events.any(event -> event.member().metadata().containsKey("stage"))
                        .block();
            }

            // Closing a node announces its departure. A member that crashes is reported as DIED instead.
            events.any(event -> event.type() == MembershipEvent.Type.LEFT).block();
        }
    }

    private static void print(MembershipEvent event) {
        Member member = event.member();
        System.out.printf(
                "alice sees %s %s at %s with metadata %s%n",
                member.name(), event.type(), member.address(), member.metadata());
    }

    /** Starts a node on a free port, and waits until it has joined its seeds and holds their state. */
    private static Grapevine start(String name, String... seeds) {
        Grapevine node = Grapevine.builder("basics")
                .name(name)
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .build();
        node.start().then(node.ready()).block();
        return node;
    }
}
