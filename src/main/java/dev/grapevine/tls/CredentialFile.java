package dev.grapevine.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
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
import java.security.spec.InvalidKeySpecException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parsed content of a certificate or key file. Supported formats are PEM (with blocks in any order, any line
 * endings and any surrounding text), a DER certificate, PKCS#7 bundle or key, and a PKCS#12 or Java key store.
 *
 * @param certificates the certificates, in file order
 * @param keys the private keys
 * @param skipped descriptions of the skipped content, reported only if a key or certificate is missing
 */
record CredentialFile(List<X509Certificate> certificates, List<PrivateKey> keys, List<String> skipped) {

    /** Files are read into memory whole. This limit exceeds any real chain and key. */
    private static final long MAX_BYTES = 1 << 20;

    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----", Pattern.DOTALL);

    private static final String BEGIN = "-----BEGIN";
    private static final Pattern BEGIN_MARKER = Pattern.compile(BEGIN);
    private static final Pattern END_MARKER = Pattern.compile("-----END [^\\r\\n]{1,64}?-----");

    private static final String JKS_MAGIC = "\u00fe\u00ed\u00fe\u00ed";
    private static final String JCEKS_MAGIC = "\u00ce\u00ce\u00ce\u00ce";
    private static final String BASE64_OF_BEGIN = "LS0tLS1CRUdJ";

    /**
     * Parses the content of a file.
     *
     * @param path the file, for error messages
     * @param content the content of the file
     * @param password the password of a key store or encrypted key, or null
     * @throws IllegalArgumentException if the content is unusable; the message names the file, the cause and, where
     *     possible, a command that fixes it
     */
    static CredentialFile read(Path path, byte[] content, char @Nullable [] password) {
        CredentialFile read = new CredentialFile(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        Matcher blocks = BLOCK.matcher(text(content));
        boolean isText = false;
        while (blocks.find()) {
            isText = true;
            read.add(path, blocks.group(1), blocks.group(2), password);
        }
        String rest = blocks.replaceAll("");
        if (!isText) {
            read.addBinary(path, content, password);
        } else if (isTruncated(rest)) {
            throw problem(path, "has a PEM block that is truncated or damaged", null);
        } else if (rest.contains(BEGIN)) {
            read.skipped.add("It " + explainPem(path, rest));
        }
        return read;
    }

    /**
     * Whether a block lacks its END line, or the text stops inside a BEGIN line. Skipping that block could drop a
     * trusted CA.
     */
    private static boolean isTruncated(String text) {
        String lastLine = text.substring(text.lastIndexOf('\n') + 1);
        return (!lastLine.isEmpty() && BEGIN.startsWith(lastLine))
                || BEGIN_MARKER.matcher(text).results().count()
                        > END_MARKER.matcher(text).results().count();
    }

    /** Reports a missing key or certificate, with the skipped content that may explain it. */
    IllegalArgumentException missing(Path path, String what) {
        return problem(path, skipped.isEmpty() ? what : what + ". " + String.join(". ", skipped), null);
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

    /** Some Windows shells write UTF-16. All other encodings agree on the ASCII characters that PEM uses. */
    private static String text(byte[] content) {
        Charset charset = StandardCharsets.ISO_8859_1;
        if (content.length > 2 && (content[0] & 0xff) + (content[1] & 0xff) == 0xff + 0xfe) {
            charset = StandardCharsets.UTF_16;
        }
        return new String(content, charset);
    }

    private void add(Path path, String kind, String encoded, char @Nullable [] password) {
        byte[] der;
        try {
            der = Base64.getMimeDecoder().decode(encoded);
        } catch (IllegalArgumentException e) {
            throw problem(path, "has a damaged " + kind + " block (" + e.getMessage() + ")", e);
        }
        switch (kind) {
            case "CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE" -> certificates.add(certificate(path, der));
            case "PKCS7", "CMS" -> {
                if (!addBundle(der)) {
                    skipped.add("Its PKCS#7 block is damaged or has no certificates");
                }
            }
            case "PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY" -> keys.add(PrivateKeyDecoder.decode(path, der));
            case "ENCRYPTED PRIVATE KEY" -> keys.add(PrivateKeyDecoder.decrypt(path, der, password));
            case "DSA PRIVATE KEY" -> throw problem(path, "has a DSA key, which is not supported", null);
            case "OPENSSH PRIVATE KEY" ->
                throw problem(path, "has an OpenSSH key. Convert it with: ssh-keygen -p -m PKCS8 -f " + path, null);
            default -> {} // parameters, requests, public keys
        }
    }

    private boolean addBundle(byte[] der) {
        try {
            return certificates.addAll(
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der)).stream()
                            .map(X509Certificate.class::cast)
                            .toList());
        } catch (CertificateException e) {
            return false;
        }
    }

    private static X509Certificate certificate(Path path, byte[] der) {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException e) {
            throw problem(
                    path,
                    "has a certificate that cannot be read ("
                            + PrivateKeyDecoder.explain(e, String.valueOf(e.getMessage())) + ")",
                    e);
        }
    }

    private void addBinary(Path path, byte[] content, char @Nullable [] password) {
        if (isCertificate(content)) {
            certificates.add(certificate(path, content));
        } else if (PrivateKeyDecoder.isPlainKey(content)) {
            keys.add(PrivateKeyDecoder.decode(path, content));
        } else if (PrivateKeyDecoder.isEncryptedKey(content)) {
            keys.add(PrivateKeyDecoder.decrypt(path, content, password));
        } else if (!addBundle(content)) {
            addKeyStore(path, content, password);
        }
    }

    private void addKeyStore(Path path, byte[] content, char @Nullable [] password) {
        KeyStore store = keyStore(path, content, password);
        try {
            for (String alias : Collections.list(store.aliases())) {
                add(store, alias, password);
            }
        } catch (GeneralSecurityException e) {
            String cause =
                    password == null ? "no password is given" : "the key password differs from the given password";
            if (e.getCause() instanceof InvalidKeySpecException) {
                cause = "its type or parameters are not supported";
            }
            throw problem(path, "is a key store whose key cannot be read: " + PrivateKeyDecoder.explain(e, cause), e);
        }
        if (certificates.isEmpty()) {
            skipped.add(
                    password == null
                            ? "It is a key store, and no password is given"
                            : "In a key store, the JDK ignores unencrypted keys and CA certificates not marked as trusted. Use PEM files or keytool -importcert");
        }
    }

    private void add(KeyStore store, String alias, char @Nullable [] password) throws GeneralSecurityException {
        if (store.getKey(alias, password) instanceof PrivateKey key) {
            keys.add(key);
        }
        Certificate[] chain = store.getCertificateChain(alias);
        for (Certificate certificate : chain == null ? new Certificate[] {store.getCertificate(alias)} : chain) {
            if (certificate instanceof X509Certificate known) {
                certificates.add(known);
            }
        }
    }

    private static boolean isCertificate(byte[] content) {
        try {
            return CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(content))
                    != null;
        } catch (CertificateException e) {
            return false;
        }
    }

    private static KeyStore keyStore(Path path, byte[] content, char @Nullable [] password) {
        Exception failure = null;
        for (String type : List.of("PKCS12", "JKS")) {
            try {
                KeyStore store = KeyStore.getInstance(type);
                store.load(new ByteArrayInputStream(content), password);
                return store;
            } catch (GeneralSecurityException | IOException e) {
                if (e.getCause() instanceof GeneralSecurityException) {
                    String cause =
                            password == null ? "no password is given" : "the password is wrong or the file is damaged";
                    throw problem(
                            path, "is a key store that cannot be read: " + PrivateKeyDecoder.explain(e, cause), e);
                }
                failure = failure == null ? e : failure;
            }
        }
        throw problem(path, explainUnreadable(path, content, failure), failure);
    }

    private static String explainUnreadable(Path path, byte[] content, @Nullable Exception failure) {
        String text = text(content);
        if (text.isBlank()) {
            return "is empty";
        }
        if (text.contains(BEGIN)) {
            return explainPem(path, text);
        }
        if (text.contains(BASE64_OF_BEGIN) || text.startsWith("MII")) {
            return "is base64-encoded, like the data of a Kubernetes Secret. Decode it first";
        }
        if (text.startsWith(JCEKS_MAGIC)) {
            return "is a JCEKS key store. Convert it to PKCS#12 with keytool -importkeystore";
        }
        if (text.startsWith(JKS_MAGIC) || DerValue.startsWith(content, DerValue.INTEGER, DerValue.SEQUENCE)) {
            return "is a key store that cannot be read: "
                    + PrivateKeyDecoder.explain(failure, "it is truncated or damaged");
        }
        return content[0] == DerValue.SEQUENCE && DerValue.fields(content).isEmpty()
                ? "is truncated or damaged"
                : "has no PEM block, and is neither a certificate nor a key store nor a private key";
    }

    private static String explainPem(Path path, String text) {
        String conversion = ". Convert it with: openssl pkcs8 -topk8 -in " + path + " -out key.pem";
        if (text.contains("Proc-Type:")) {
            return "has a key with legacy PEM encryption (Proc-Type), which is not supported" + conversion;
        }
        return text.contains("BEGIN RSA-PSS")
                ? "has an RSA-PSS key that is not in PKCS#8" + conversion
                : "has a PEM block that is truncated or damaged";
    }

    static IllegalArgumentException problem(Path path, String what, @Nullable Exception cause) {
        return new IllegalArgumentException("TLS: " + path + " " + what, cause);
    }
}
