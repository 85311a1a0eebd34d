package dev.grapevine.tls;

/** The reason why a peer was rejected as untrusted. */
public enum Distrust {
    /** The peer's certificate has expired. */
    EXPIRED,
    /** The peer's certificate is not valid yet, which may indicate a wrong clock. */
    NOT_YET_VALID,
    /** The peer's certificate is not signed by a CA that this node trusts. */
    UNKNOWN_AUTHORITY,
    /** The peer presented no certificate. */
    NO_CERTIFICATE,
    /** The peer's certificate has none of the expected names. */
    WRONG_NAME,
    /** The peer connected in plaintext although TLS is required. */
    PLAIN,
    /** The {@linkplain Tls#withAdmission admission rule} rejected the peer. */
    RULE,
    /** The peer rejected this node's certificate, or the handshake was aborted. */
    OTHER
}
