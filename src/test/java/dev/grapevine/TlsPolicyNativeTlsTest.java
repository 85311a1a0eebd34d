package dev.grapevine;

/** As {@link TlsPolicyTest}, with netty-tcnative on the class path. */
class TlsPolicyNativeTlsTest extends TlsPolicyTest {}
