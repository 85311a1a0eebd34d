package dev.grapevine.samples.live;

import dev.grapevine.tls.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Enables mTLS between the instances with {@code -Dlive.tls}. The JDK's {@code keytool} creates a temporary CA, signs
 * one certificate for all instances and deletes the CA's key. For local demos only: the password is public.
 */
final class DemoTls {

    private static final String PROPERTY = "live.tls";
    private static final Path STORE = Path.of("target", "tls", "live.p12");
    private static final String PASSWORD = "no-secret";

    private DemoTls() {}

    static boolean isEnabled() {
        return Boolean.getBoolean(PROPERTY);
    }

    /** Returns the JVM option that passes this setting to a child process. */
    static String option() {
        return "-D" + PROPERTY + "=" + isEnabled();
    }

    /** Returns the TLS configuration, or null if TLS is disabled. */
    static Tls get() {
        return isEnabled() ? Tls.files(STORE, STORE, STORE, PASSWORD) : null;
    }

    /** Generates the certificate if TLS is enabled. */
    static void prepare() throws IOException, InterruptedException {
        if (isEnabled()) {
            Files.createDirectories(STORE.getParent());
            Files.deleteIfExists(STORE);
            keytool("-genkeypair", "-alias", "ca", "-keyalg", "EC", "-dname", "CN=trial CA", "-ext", "bc:c");
            keytool(
                    "-genkeypair",
                    "-alias",
                    "live",
                    "-keyalg",
                    "EC",
                    "-dname",
                    "CN=live",
                    "-ext",
                    "san=dns:live",
                    "-signer",
                    "ca");
            keytool("-delete", "-alias", "ca");
        }
    }

    private static void keytool(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("-keystore", STORE.toString(), "-storetype", "PKCS12", "-storepass", PASSWORD));
        Process keytool = new ProcessBuilder(command).inheritIO().start();
        if (keytool.waitFor() != 0) {
            throw new IOException(
                    "Failed to generate the demo certificate: keytool exited with code " + keytool.exitValue());
        }
    }
}
