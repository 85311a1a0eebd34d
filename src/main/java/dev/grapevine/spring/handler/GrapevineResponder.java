package dev.grapevine.spring.handler;

import dev.grapevine.request.RequestService;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method as a responder of a {@link RequestService} whose requests and replies are JSON.
 *
 * <pre>{@code
 * @GrapevineResponder("prices")
 * Mono<Price> price(String item) { ... }
 * }</pre>
 *
 * <p>The method takes the value or its {@link dev.grapevine.request.Request}, and may block. It returns the reply, or a
 * {@code Mono}, {@code Flux} or {@code CompletableFuture} of it. The reply is empty if the method is {@code void}, or
 * returns an empty {@code Optional} or null instead of a plain value. A Kotlin {@code suspend} function works too.
 *
 * <p>A caller of {@code request} receives the first element of a {@code Flux}. If that is emitted within a transaction
 * that is not read-only, the reply waits for the commit.
 *
 * <p>The responder starts when the application is ready, and finishes its running requests before any bean is
 * destroyed.
 *
 * <p>A caller of {@code stream} receives the elements before the commit, and the completion after it. Cancelling the
 * stream rolls the transaction back.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface GrapevineResponder {

    /**
     * The name of the service. Property placeholders are resolved.
     *
     * @return the name, 1 to 128 characters
     */
    String value();

    /**
     * The number of requests to handle at the same time. Property placeholders are resolved.
     *
     * @return a number from 1 to {@value dev.grapevine.request.Serving#MAX_CONCURRENCY}
     */
    String concurrency() default "" + RequestService.DEFAULT_CONCURRENCY;
}
