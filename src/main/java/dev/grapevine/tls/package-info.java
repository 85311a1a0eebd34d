/** Mutual TLS (mTLS) between members: certificates, keys and admission rules. */
@NullMarked
package dev.grapevine.tls;

import org.jspecify.annotations.NullMarked;
