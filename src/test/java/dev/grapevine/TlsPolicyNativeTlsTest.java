package dev.grapevine;

import org.junit.jupiter.api.Tag;

/** As {@link TlsPolicyTest}, with netty-tcnative on the class path. */
@Tag("full")
class TlsPolicyNativeTlsTest extends TlsPolicyTest {}
