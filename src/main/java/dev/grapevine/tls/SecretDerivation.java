package dev.grapevine.tls;

import static dev.grapevine.tls.DerValue.OCTET_STRING;
import static dev.grapevine.tls.DerValue.SEQUENCE;
import static dev.grapevine.tls.DerValue.encode;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.NamedParameterSpec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;

/**
 * Derives an Ed25519 key and a self-signed certificate from a secret and a cluster name. The signature is deterministic,
 * so all members derive the same certificate. Each of its bytes is part of the wire format.
 *
 * @param hints a label for each secret that does not depend on the cluster name, and is too short to confirm a guess
 */
record SecretDerivation(String cluster, TlsMaterial material, List<String> hints) implements Supplier<TlsMaterial> {

    /** The subject and the DNS name of every derived certificate. */
    private static final String NAME = "grapevine-secret";

    private static final int ITERATIONS = 10_000;

    private static final int BIT_STRING = 0x03;
    private static final int UTF8_STRING = 0x0c;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SET = 0x31;
    private static final int DNS_NAME = 0x82;
    private static final int EXTENSIONS = 0xa3;

    private static final byte[] VERSION_3_SERIAL_1 = HexFormat.of().parseHex("a003020102020101");
    private static final byte[] ED25519 = HexFormat.of().parseHex("300506032b6570");
    private static final byte[] COMMON_NAME = HexFormat.of().parseHex("0603550403");
    private static final byte[] SUBJECT_ALT_NAME = HexFormat.of().parseHex("0603551d11");

    @Override
    public TlsMaterial get() {
        return material;
    }

    /**
     * Lets an acceptor reject the server name of a dialler that shares neither its cluster name nor a secret. Only such a
     * peer is certainly foreign: one that shares either may be a misconfigured member, whose rollout must stop.
     */
    void identify(SSLParameters parameters) {
        String name = "grapevine-" + UUID.nameUUIDFromBytes(cluster.getBytes(UTF_8));
        parameters.setServerNames(List.of(new SNIHostName(name + "." + hints.get(0))));
        parameters.setSNIMatchers(
                List.of(SNIHostName.createSNIMatcher(name + "\\..*|.*\\.(" + String.join("|", hints) + ")")));
    }

    /** Derives material that presents the certificate of the first secret, and trusts those of all. */
    static SecretDerivation of(String cluster, List<String> secrets) {
        try {
            List<KeyPair> keys = new ArrayList<>();
            List<X509Certificate> certificates = new ArrayList<>();
            List<String> hints = new ArrayList<>();
            for (String secret : secrets) {
                hints.add("s" + HexFormat.of().formatHex(stretch(secret, "grapevine hint 1"), 0, 2));
                KeyPair key = key(cluster, secret);
                keys.add(key);
                certificates.add(certificate(key));
            }
            return new SecretDerivation(
                    cluster,
                    new TlsMaterial(keys.get(0).getPrivate(), certificates.subList(0, 1), certificates),
                    hints);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "A secret requires the JDK's PBKDF2 and Ed25519 (module jdk.crypto.ec): " + e.getMessage(), e);
        }
    }

    private static byte[] stretch(String secret, String salt) throws GeneralSecurityException {
        return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(new PBEKeySpec(secret.toCharArray(), salt.getBytes(UTF_8), ITERATIONS, 256))
                .getEncoded();
    }

    private static KeyPair key(String cluster, String secret) throws GeneralSecurityException {
        byte[] seed = stretch(secret, "grapevine link key 1/" + cluster);
        // Only a generator computes the public key. The JDK's own takes the 32 bytes of RFC 8032 from this source.
        KeyPairGenerator generator = KeyPairGenerator.getInstance("Ed25519", "SunEC");
        generator.initialize(NamedParameterSpec.ED25519, new SecureRandom() {
            private static final long serialVersionUID = 1;

            @Override
            public void nextBytes(byte[] bytes) {
                System.arraycopy(seed, 0, bytes, 0, bytes.length);
            }
        });
        return generator.generateKeyPair();
    }

    private static X509Certificate certificate(KeyPair key) throws GeneralSecurityException {
        byte[] name = encode(SEQUENCE, encode(SET, encode(SEQUENCE, COMMON_NAME, text(UTF8_STRING, NAME))));
        byte[] forever = encode(SEQUENCE, text(UTC_TIME, "700101000000Z"), text(GENERALIZED_TIME, "99991231235959Z"));
        byte[] altName =
                encode(SEQUENCE, SUBJECT_ALT_NAME, encode(OCTET_STRING, encode(SEQUENCE, text(DNS_NAME, NAME))));
        byte[] extensions = encode(EXTENSIONS, encode(SEQUENCE, altName));
        byte[] publicKey = key.getPublic().getEncoded();
        byte[] body = encode(SEQUENCE, VERSION_3_SERIAL_1, ED25519, name, forever, name, publicKey, extensions);
        Signature signer = Signature.getInstance("Ed25519");
        signer.initSign(key.getPrivate());
        signer.update(body);
        byte[] signed = encode(SEQUENCE, body, ED25519, encode(BIT_STRING, new byte[1], signer.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(signed));
    }

    private static byte[] text(int tag, String text) {
        return encode(tag, text.getBytes(UTF_8));
    }
}
