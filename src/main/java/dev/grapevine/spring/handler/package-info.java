/**
 * Bean methods that run jobs or answer requests. Annotate one with {@link dev.grapevine.spring.handler.GrapevineWorker}
 * or {@link dev.grapevine.spring.handler.GrapevineResponder}.
 */
@NullMarked
package dev.grapevine.spring.handler;

import org.jspecify.annotations.NullMarked;
