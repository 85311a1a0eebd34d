package dev.grapevine.tls;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Loads TLS material from files on every call, and returns the same instance while their content is unchanged. */
final class CredentialFiles implements Supplier<TlsMaterial> {

    private final Path certificate;
    private final Path key;
    private final Path trusted;
    private final char @Nullable [] password;
    private byte[][] read = {};
    private @Nullable TlsMaterial latest;

    CredentialFiles(Path certificate, Path key, Path trusted, @Nullable String password) {
        this.certificate = certificate;
        this.key = key;
        this.trusted = trusted;
        this.password = password == null ? null : password.toCharArray();
    }

    @Override
    public synchronized TlsMaterial get() {
        byte[][] content = {
            CredentialFile.content(key), CredentialFile.content(certificate), CredentialFile.content(trusted)
        };
        if (latest == null || !Arrays.deepEquals(content, read)) {
            latest = material(content[0], content[1], content[2]);
            read = content;
        }
        return latest;
    }

    private TlsMaterial material(byte[] ofKey, byte[] ofCertificate, byte[] ofTrusted) {
        PrivateKey own = new CredentialFile(key, ofKey, password).key();
        List<X509Certificate> chain = new CredentialFile(certificate, ofCertificate, password).certificates();
        List<X509Certificate> authorities = new CredentialFile(trusted, ofTrusted, password).certificates();
        try {
            return new TlsMaterial(own, chain, authorities);
        } catch (IllegalArgumentException e) {
            throw CredentialFile.problem(certificate, "and " + key + " do not match: " + e.getMessage(), e);
        }
    }
}
