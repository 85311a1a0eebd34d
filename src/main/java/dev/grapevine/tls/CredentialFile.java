package dev.grapevine.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A certificate or key file: PEM, with blocks in any order and any surrounding text, or else a key store. Unusable content
 * fails with an {@link IllegalArgumentException} that names the file and the expected formats, and never quotes the content.
 */
final class CredentialFile {

    /** Files are read into memory whole. This limit exceeds any real chain and key. */
    private static final long MAX_BYTES = 1 << 20;

    private static final String BEGIN = "-----BEGIN";
    private static final Pattern BLOCK =
            Pattern.compile(" ([A-Z0-9 -]{1,64}?)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private static final String EXPECTED =
            ". Expected PEM (CERTIFICATE blocks, and an RSA, EC or EdDSA key in PKCS#8, or"
                    + " unencrypted in PKCS#1 or SEC1), or a PKCS#12 or JKS key store with its password";
    private static final String UNDECRYPTABLE =
            "the password is missing or wrong, the file is damaged, or this JDK does not support its algorithms or a non-ASCII password";

    private record Block(String label, String base64) {
        byte[] der() {
            return Base64.getMimeDecoder().decode(base64);
        }
    }

    private final Path path;
    private final List<Block> blocks = new ArrayList<>();
    private final char @Nullable [] password;
    private final List<PrivateKey> storedKeys = new ArrayList<>();
    private final List<X509Certificate> storedCertificates = new ArrayList<>();

    CredentialFile(Path path, byte[] content, char @Nullable [] password) {
        this.path = path;
        this.password = password;
        // Windows PowerShell writes UTF-16 with a byte order mark. Other encodings agree on PEM's characters.
        boolean isUtf16 = content.length > 2 && (content[0] & 0xff) + (content[1] & 0xff) == 0xff + 0xfe;
        String text = new String(content, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.ISO_8859_1);
        if (text.isBlank()) {
            throw unusable("is empty", null);
        } else if (text.contains(BEGIN)) {
            readPem(text);
        } else {
            readKeyStore(content);
        }
    }

    static byte[] content(Path path) {
        if (Files.isDirectory(path)) {
            throw problem(path, "is a directory, not a file", null);
        }
        try {
            if (Files.size(path) > MAX_BYTES) {
                throw problem(path, "is larger than 1 MiB, the limit for a certificate or key file", null);
            }
            return Files.readAllBytes(path);
        } catch (NoSuchFileException e) {
            throw problem(path, "does not exist", e);
        } catch (AccessDeniedException e) {
            throw problem(path, "cannot be read: permission denied", e);
        } catch (IOException e) {
            throw problem(path, "cannot be read (" + e.getMessage() + ")", e);
        }
    }

    /** Refuses a truncated block, even one that ends inside its BEGIN line, because skipping it could drop a trusted CA. */
    private void readPem(String text) {
        String[] parts = text.split(BEGIN, -1);
        for (int i = 1; i < parts.length; i++) {
            Matcher block = BLOCK.matcher(parts[i]);
            if (block.lookingAt()) {
                blocks.add(new Block(block.group(1), block.group(2)));
            }
        }
        String lastLine = text.substring(text.lastIndexOf('\n') + 1);
        if (blocks.size() < parts.length - 1 || (!lastLine.isEmpty() && BEGIN.startsWith(lastLine))) {
            throw problem(path, "has a PEM block that is truncated or damaged", null);
        }
    }

    private void readKeyStore(byte[] content) {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12"); // also reads JKS
            store.load(new ByteArrayInputStream(content), password);
            for (String alias : Collections.list(store.aliases())) {
                if (store.getKey(alias, password) instanceof PrivateKey key) {
                    storedKeys.add(key);
                }
                Certificate[] chain = store.getCertificateChain(alias);
                for (Certificate entry : chain == null ? new Certificate[] {store.getCertificate(alias)} : chain) {
                    if (entry instanceof X509Certificate certificate) {
                        storedCertificates.add(certificate);
                    }
                }
            }
        } catch (GeneralSecurityException | IOException e) {
            throw e instanceof GeneralSecurityException || e.getCause() instanceof GeneralSecurityException
                    ? unusable("is a key store that cannot be read: " + UNDECRYPTABLE, e)
                    : unusable("has no PEM block, and is not a readable key store", e);
        }
    }

    /** Returns the certificates in file order, at least one. */
    List<X509Certificate> certificates() {
        List<X509Certificate> certificates = new ArrayList<>(storedCertificates);
        try {
            for (Block block : blocks) {
                if (block.label.endsWith("CERTIFICATE")) {
                    certificates.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(block.der())));
                }
            }
        } catch (CertificateException | IllegalArgumentException e) {
            throw unusable("has a certificate that cannot be read (" + e.getMessage() + ")", e);
        }
        if (certificates.isEmpty()) {
            throw unusable(
                    !blocks.isEmpty()
                            ? "has no certificate"
                            : password == null
                                    ? "is a key store, but no password is given"
                                    : "is a key store without a readable certificate. Add CAs with keytool -importcert",
                    null);
        }
        return certificates;
    }

    /** Returns the only private key. */
    PrivateKey key() {
        List<PrivateKey> keys = new ArrayList<>(storedKeys);
        blocks.stream()
                .filter(block -> block.label.endsWith("PRIVATE KEY"))
                .forEach(block -> keys.add(decodeKey(block)));
        if (keys.size() != 1) {
            throw unusable("must contain exactly one private key, but has " + keys.size(), null);
        }
        PrivateKeyDecoder.requireSupportedCurve(path, keys.get(0));
        return keys.get(0);
    }

    private PrivateKey decodeKey(Block block) {
        if (block.base64.contains("Proc-Type:")) {
            throw unusable("has a key in OpenSSL's traditional encryption. Convert it with openssl pkcs8 -topk8", null);
        }
        boolean isEncrypted = block.label.startsWith("ENCRYPTED");
        try {
            return PrivateKeyDecoder.decode(
                    isEncrypted ? PrivateKeyDecoder.decrypt(block.der(), password) : block.der());
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw unusable(
                    "has a private key that cannot be read: "
                            + (isEncrypted ? UNDECRYPTABLE : "it is damaged, or its format or curve is not supported"),
                    e);
        }
    }

    private IllegalArgumentException unusable(String what, @Nullable Exception cause) {
        return problem(path, what + EXPECTED, cause);
    }

    static IllegalArgumentException problem(Path path, String what, @Nullable Exception cause) {
        return new IllegalArgumentException("TLS: " + path + " " + what, cause);
    }
}
