/**
 * Bean methods that run jobs or answer requests. Annotate one with {@link dev.grapevine.spring.handler.GrapevineWorker}
 * or {@link dev.grapevine.spring.handler.GrapevineResponder}.
 *
 * <p>A parameter may be generic. Returning null instead of a {@code Mono}, {@code Flux} or future is a failure. Under
 * {@code subscribeOn}, Reactor does not signal a fatal error such as {@code NoClassDefFoundError}, so the call stays
 * open until it times out or its instance stops.
 *
 * <p>Startup fails if a signature or attribute is invalid, if two methods handle the same queue or service, or if
 * Jackson 3 is missing. A lazy bean with such a method is created at startup. Its factory method must declare a return
 * type that has the annotation.
 */
@NullMarked
package dev.grapevine.spring.handler;

import org.jspecify.annotations.NullMarked;
