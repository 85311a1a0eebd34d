/**
 * Internal: the path of publish calls and writes from user threads to the event loop, with their backpressure.
 *
 * <p>A call moves in one direction, and the classes depend on each other in the same direction:
 *
 * <pre>
 * publish     Ingress → PublishQueue   → AdmissionController → core → PublishCompleter
 * publishAll  Ingress → PublishSession → AdmissionController → core
 * put         Ingress                  → WriteQueue → core → AdmissionController → WriteBackpressure → WriteBatch
 * putAll      Ingress → WriteSession   → WriteQueue → the same
 * </pre>
 *
 * <p>A message waits for capacity before it is applied. A write is applied first, and only its completion waits.
 */
@NullMarked
package dev.grapevine.runtime.ingress;

import org.jspecify.annotations.NullMarked;
