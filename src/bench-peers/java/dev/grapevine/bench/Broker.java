package dev.grapevine.bench;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A broker in a process of its own. It listens on loopback at the port of member 0: members that talk through it listen at none.
 * The publisher's process starts it, so {@link Host} counts its processor time with that of the members and ends it with them.
 */
enum Broker {
    REDIS("Redis", "redis"),
    NATS("NATS", "nats"),
    RABBITMQ("RabbitMQ", "rabbitmq");

    /** Where Debian has RabbitMQ's own script; the one on the PATH is for the user of the installed broker. */
    private static final String DEBIAN = "/usr/lib/rabbitmq/bin:";

    private static final long POLL_MILLIS = 50;

    private final String kind;
    private final String argument;
    private final String program;

    Broker(String kind, String argument) {
        this.kind = kind;
        this.argument = argument;
        this.program = argument + "-server";
    }

    /** Whether its kind is wanted and its program is there; says how to get it if only that is missing. */
    boolean takesPart(Arguments arguments) {
        if (!List.of(arguments.text("kinds", kind).split(",")).contains(kind)) {
            return false;
        }
        String named = arguments.text(argument, program);
        boolean there = find(named).isPresent();
        if (!there) {
            System.out.printf(
                    "%s is left out, as there is no %s: install %s from Debian or conda-forge, or name the program by --%s%n",
                    kind, named, program, argument);
        }
        return there;
    }

    private static Optional<Path> find(String program) {
        return Stream.of((DEBIAN + System.getenv("PATH")).split(":"))
                .map(directory -> Path.of(directory).resolve(program)) // the program as it is if its path is absolute
                .filter(Files::isExecutable)
                .findFirst();
    }

    /**
     * Starts it if the publisher is here; returns when it takes connections.
     *
     * @param placement whose member 0 leaves its port to it
     * @param script for the shell, in which {@code $0} is the program; what lies beside that is on the PATH. Its input ends when
     *     this process does, however it does, and then it is to end the broker
     */
    void start(Placement placement, String script) throws IOException, InterruptedException {
        if (placement.publishesHere()) {
            Path found = find(Arguments.passed(argument, program)).orElseThrow();
            ProcessBuilder shell = new ProcessBuilder("sh", "-c", "trap '' HUP INT TERM\n" + script, found.toString())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.INHERIT);
            shell.environment().merge("PATH", found.getParent() + ":", (path, beside) -> beside + path);
            shell.start();
        }
        long end = System.nanoTime() + Fanout.PATIENCE.toNanos();
        while (!listens(placement.port(0))) {
            if (System.nanoTime() > end) {
                throw new IOException(kind + " does not start");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static boolean listens(int port) {
        try (Socket socket = new Socket(Placement.HOST, port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }
}
