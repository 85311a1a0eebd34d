package dev.grapevine.samples.basics;

import java.io.IOException;

/** Runs an example by its name, for {@code -Dexample}. In an IDE, run the example's own {@code main} method. */
public final class Examples {

    public static void main(String[] args) throws IOException {
        String name = args.length == 0 ? "Gossip" : args[0];
        switch (name) {
            case "Gossip" -> Gossip.main(args);
            case "Membership" -> Membership.main(args);
            case "Topics" -> Topics.main(args);
            case "Maps" -> Maps.main(args);
            case "Requests" -> Requests.main(args);
            case "Jobs" -> Jobs.main(args);
            case "Leader" -> Leader.main(args);
            case "Storage" -> Storage.main(args);
            case "VertxEventBus" -> VertxEventBus.main(args);
            default -> {
                System.err.println(
                        "There is no example '" + name
                                + "'. Choose Gossip, Membership, Topics, Maps, Requests, Jobs, Leader, Storage or VertxEventBus.");
                System.exit(2);
            }
        }
    }
}
