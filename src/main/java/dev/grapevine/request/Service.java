package dev.grapevine.request;

/**
 * The former name of {@link RequestService}.
 *
 * @param <Q> the request type
 * @param <R> the reply type
 * @deprecated declare variables and beans as {@link RequestService}, whose name does not clash with Spring's
 *     {@code @Service}
 */
@Deprecated(since = "0.4.0")
public interface Service<Q, R> extends RequestService<Q, R> {

    /** The same as {@link RequestService#DEFAULT_CONCURRENCY}. */
    int DEFAULT_CONCURRENCY = RequestService.DEFAULT_CONCURRENCY;

    @Override
    Service<Q, R> with(CallOptions options);
}
