package dev.grapevine.process;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import org.jspecify.annotations.NullMarked;

/** Answers every query with SERVFAIL, as CoreDNS does without the Kubernetes API. Runs in a network namespace. */
@NullMarked
final class FailingNameServer {

    static final String LISTENING = "listening";

    private FailingNameServer() {}

    public static void main(String[] args) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(53)) {
            System.out.println(LISTENING);
            byte[] message = new byte[1_500];
            while (!socket.isClosed()) {
                DatagramPacket packet = new DatagramPacket(message, message.length);
                socket.receive(packet);
                message[2] |= (byte) 0x80; // a response (RFC 1035, section 4.1.1)
                message[3] = (byte) 0x82; // recursion available, and the code 2
                socket.send(packet);
            }
        }
    }
}
