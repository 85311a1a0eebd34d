/** Internal: extends Spring's simple STOMP broker to all instances. See {@code docs/spring/stomp.md}. */
@NullMarked
package dev.grapevine.spring.stomp;

import org.jspecify.annotations.NullMarked;
