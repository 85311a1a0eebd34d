/** Internal: the path of publish calls and writes from user threads to the event loop, with their backpressure. */
@NullMarked
package dev.grapevine.runtime.ingress;

import org.jspecify.annotations.NullMarked;
