/** Internal: forwarding wrappers that keep the node bean and its handles valid when a context is restarted. */
@NullMarked
package dev.grapevine.spring.restart;

import org.jspecify.annotations.NullMarked;
