package dev.grapevine.tls;

import static dev.grapevine.tls.CredentialFile.problem;

import java.io.IOException;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/** Decodes PKCS#8, PKCS#1 and SEC1 private keys. The JDK reads only PKCS#8, so the others are wrapped in it. */
final class PrivateKeyDecoder {

    private static final List<String> ALGORITHMS = List.of("RSA", "EC", "Ed25519", "Ed448", "RSASSA-PSS");
    private static final byte[] RSA_OID_AND_NULL = HexFormat.of().parseHex("06092a864886f70d0101010500");
    private static final byte[] EC_OID = HexFormat.of().parseHex("06072a8648ce3d0201");
    private static final int SEC1_CURVE = 0xa0;

    private PrivateKeyDecoder() {}

    static PrivateKey decode(byte[] der) throws GeneralSecurityException {
        PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(toPkcs8(der));
        InvalidKeySpecException failure = new InvalidKeySpecException("Not a key of " + ALGORITHMS);
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(spec);
            } catch (GeneralSecurityException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static byte[] toPkcs8(byte[] der) {
        byte[] algorithm;
        if (DerValue.startsWith(der, DerValue.INTEGER, DerValue.INTEGER, DerValue.INTEGER)) { // PKCS#1
            algorithm = DerValue.encode(DerValue.SEQUENCE, RSA_OID_AND_NULL);
        } else if (DerValue.startsWith(der, DerValue.INTEGER, DerValue.OCTET_STRING, SEC1_CURVE)) {
            algorithm = DerValue.encode(
                    DerValue.SEQUENCE, EC_OID, DerValue.fields(der).get(2).content());
        } else {
            return der;
        }
        byte[] version = DerValue.encode(DerValue.INTEGER, new byte[] {0});
        return DerValue.encode(DerValue.SEQUENCE, version, algorithm, DerValue.encode(DerValue.OCTET_STRING, der));
    }

    /** Returns the content of an encrypted PKCS#8 key. */
    static byte[] decrypt(byte[] der, char @Nullable [] password) throws GeneralSecurityException, IOException {
        EncryptedPrivateKeyInfo encrypted = new EncryptedPrivateKeyInfo(der);
        AlgorithmParameters parameters = encrypted.getAlgParameters();
        // For PBES2, JDK 17 exposes the cipher's name only through the parameters.
        String scheme = String.valueOf(parameters);
        String algorithm = scheme.startsWith("PBEWith") ? scheme : encrypted.getAlgName();
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(
                Cipher.DECRYPT_MODE,
                SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(password)),
                parameters);
        return encrypted.getKeySpec(cipher).getEncoded();
    }

    /** The JDK decodes keys on curves that it cannot sign with, which would be reported as a mismatched certificate. */
    static void requireSupportedCurve(Path path, PrivateKey key) {
        if (key instanceof ECPrivateKey ec) {
            try {
                Signature signature = Signature.getInstance("SHA256withECDSA");
                signature.initSign(key);
                signature.sign();
            } catch (GeneralSecurityException e) {
                throw problem(path, "has a key on a curve that this JDK does not support: " + ec.getParams(), e);
            }
        }
    }
}
