package dev.grapevine.bench;

import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** One certificate for all processes of a benchmark. */
final class BenchTls {

    /** The property of the folder with the certificate. */
    static final String FOLDER = "bench.tls";

    private BenchTls() {}

    /** Makes a certificate; the option by which a process finds it. */
    static String option() throws IOException {
        Path folder = Files.createTempDirectory("bench-tls");
        X509Bundle authority = Certificates.authority("bench");
        X509Bundle own = Certificates.signed(authority, "bench");
        String all = own.getPrivateKeyPEM() + '\n' + own.getCertificatePEM() + '\n';
        Path credentials = Files.writeString(folder.resolve("tls.pem"), all);
        Path trusted = Files.writeString(folder.resolve("ca.pem"), authority.getCertificatePEM());
        for (Path file : new Path[] {folder, credentials, trusted}) {
            file.toFile().deleteOnExit();
        }
        return "-D" + FOLDER + "=" + folder;
    }

    /** TLS with that certificate. */
    static Tls tls() {
        Path folder = Path.of(System.getProperty(FOLDER));
        Path credentials = folder.resolve("tls.pem");
        return Tls.files(credentials, credentials, folder.resolve("ca.pem"));
    }
}
