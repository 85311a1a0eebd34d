package dev.grapevine.process;

import dev.grapevine.AnyRelease;
import dev.grapevine.Grapevine;
import dev.grapevine.simulation.LinkWorkload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import reactor.core.scheduler.Schedulers;

/** A member of a {@link BadLinkCluster}, on default settings. It exits when its standard input closes. */
@NullMarked
final class BadLinkMember {

    /** Followed by the feed's rate. */
    static final String START = "!start ";

    static final String STOP = "!stop";
    static final String READY = "!ready";
    static final String EVENT = "!event ";

    private BadLinkMember() {}

    /** The arguments are the name, the address and the seeds. */
    public static void main(String[] args) throws IOException {
        Grapevine node = AnyRelease.trustingItsNetwork(Grapevine.builder("bad-link"))
                .name(args[0])
                .bind(args[1])
                .seeds(List.of(args).subList(2, args.length))
                .expectedMembers(BadLinkCluster.MEMBERS)
                .build();
        node.membership().subscribe(event -> MemberMain.tell(event.type().toString(), event.member()));
        LinkWorkload workload = new LinkWorkload(
                node,
                Integer.parseInt(args[0].substring(1)),
                BadLinkCluster.IMPAIRED,
                Schedulers.single(),
                event -> MemberMain.tell(EVENT + event.format(), node.self()));
        node.start().then(node.ready()).block(Duration.ofMinutes(1));
        MemberMain.tell(READY, node.self());
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            if (line.equals(STOP)) {
                workload.stop();
            } else {
                workload.start(Integer.parseInt(line.substring(START.length())));
            }
        }
        Runtime.getRuntime().halt(0);
    }
}
