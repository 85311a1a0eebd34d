/**
 * Internal: the TLS policy of the RSocket transport, independent of any connection. It builds the TLS contexts,
 * verifies certificates, classifies handshake failures and schedules link renewals.
 */
@NullMarked
package dev.grapevine.transport.rsocket.tls;

import org.jspecify.annotations.NullMarked;
