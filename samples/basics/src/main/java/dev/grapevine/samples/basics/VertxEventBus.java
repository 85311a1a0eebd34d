package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.vertx.GrapevineClusterManager;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.shareddata.AsyncMap;

/** Grapevine as the cluster manager of Vert.x: the event bus and the shared maps span all nodes. */
public final class VertxEventBus {

    public static void main(String[] args) {
        // Each node starts and stops with its Vert.x instance.
        GrapevineClusterManager first = manager();
        Vertx alice = Vertx.builder().withClusterManager(first).buildClustered().await();
        GrapevineClusterManager second =
                manager(first.grapevine().self().address().toString());
        Vertx bob = Vertx.builder().withClusterManager(second).buildClustered().await();
        try {
            System.out.println("the cluster has " + second.getNodes().size() + " Vert.x nodes");
            request(alice, bob);
            shareMap(alice, bob);
        } finally {
            bob.close().await();
            alice.close().await();
        }
    }

    private static GrapevineClusterManager manager(String... seeds) {
        return new GrapevineClusterManager(
                Grapevine.builder("basics").bind("127.0.0.1:0").seeds(seeds));
    }

    private static void request(Vertx alice, Vertx bob) {
        // When the registration has completed, every node routes to the consumer.
        alice.eventBus()
                .<String>consumer("greetings", message -> message.reply("alice greets " + message.body()))
                .completion()
                .await();

        Message<String> reply =
                bob.eventBus().<String>request("greetings", "Ada").await();
        System.out.println("bob receives the reply: " + reply.body());
    }

    private static void shareMap(Vertx alice, Vertx bob) {
        AsyncMap<String, String> atAlice =
                alice.sharedData().<String, String>getAsyncMap("sessions").await();
        AsyncMap<String, String> atBob =
                bob.sharedData().<String, String>getAsyncMap("sessions").await();

        atAlice.put("session-1", "Ada").await();
        System.out.println("bob reads what alice wrote: session-1 = "
                + atBob.get("session-1").await());
    }
}
