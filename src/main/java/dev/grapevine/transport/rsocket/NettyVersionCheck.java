package dev.grapevine.transport.rsocket;

import static java.util.stream.Collectors.joining;

import io.netty.channel.IoHandler;
import io.netty.util.Version;
import io.netty.util.concurrent.ThreadAwareExecutor;
import java.util.List;

/**
 * Reports a Netty that is too old for {@link RSocketTransport}, which would otherwise fail with a linkage error on
 * bind.
 *
 * @hidden
 */
public final class NettyVersionCheck {

    private NettyVersionCheck() {}

    /**
     * Checks for classes that Netty 4.2 added to netty-transport and netty-common. Netty's version files cannot decide
     * this: shaded jars drop them, or contain those of a relocated copy.
     *
     * @throws IllegalStateException if Netty is older than 4.2
     */
    public static void run() {
        try {
            var unused = List.of(IoHandler.class, ThreadAwareExecutor.class);
        } catch (NoClassDefFoundError tooOld) {
            throw new IllegalStateException("Grapevine requires Netty 4.2, but found " + found()
                    + ". Align all io.netty artifacts on 4.2, for example by importing io.netty:netty-bom."
                    + " With Spring Boot, use Spring Boot 4 and do not override netty.version.");
        }
    }

    private static String found() {
        String versions = Version.identify(Version.class.getClassLoader()).values().stream()
                .map(Version::artifactVersion)
                .distinct()
                .sorted()
                .collect(joining(" and "));
        return versions.isEmpty() ? "an older version" : "Netty " + versions;
    }
}
