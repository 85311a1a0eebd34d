package dev.grapevine.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** A cluster of one kind, in one process or in one for each member, as the benchmark holds it. */
final class FanoutCluster implements AutoCloseable {

    private final List<Host> hosts = new ArrayList<>();
    private final Path board;

    FanoutCluster(String kind, int members, boolean apart, List<String> options) throws IOException {
        board = Files.createTempFile("fanout", ".board");
        String ports = freePorts(members);
        int processes = apart ? members : 1;
        for (int i = 0; i < processes; i++) {
            int last = apart ? i : members - 1;
            hosts.add(new Host(options, FanoutHost.class, kind, board.toString(), ports, "" + i, "" + last));
        }
    }

    static String freePorts(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        }
        String ports = held.stream().map(socket -> "" + socket.getLocalPort()).collect(Collectors.joining(","));
        for (ServerSocket socket : held) {
            socket.close();
        }
        return ports;
    }

    /** Waits until all have found each other. */
    void awaitReady() throws IOException {
        for (Host host : hosts) {
            host.answer();
        }
    }

    /** Gives a command to the publisher's process and waits for the answer. */
    String ask(String command) throws IOException {
        return hosts.get(0).ask(command);
    }

    /** Processor time that all members have taken, in nanoseconds. */
    long processorNanos() {
        return hosts.stream().mapToLong(Host::processorNanos).sum();
    }

    /** Heap that the live threads of all members have allocated, in bytes, or NaN if a process has ended. */
    double allocatedBytes() {
        try {
            double bytes = 0;
            for (Host host : hosts) {
                bytes += Long.parseLong(host.ask("allocated"));
            }
            return bytes;
        } catch (IOException ended) {
            return Double.NaN; // the next burst reports it
        }
    }

    @Override
    public void close() {
        hosts.forEach(Host::close);
        board.toFile().delete();
    }
}
