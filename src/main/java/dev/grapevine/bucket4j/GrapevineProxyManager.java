package dev.grapevine.bucket4j;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.BucketStore;
import io.github.bucket4j.Bandwidth;
import io.github.bucket4j.BucketExceptions;
import io.github.bucket4j.TimeMeter;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.expiration.BasedOnTimeForRefillingBucketUpToMaxExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.proxy.AbstractProxyManager;
import io.github.bucket4j.distributed.proxy.AbstractProxyManagerBuilder;
import io.github.bucket4j.distributed.remote.AbstractBinaryTransaction;
import io.github.bucket4j.distributed.remote.CommandResult;
import io.github.bucket4j.distributed.remote.RemoteBucketState;
import io.github.bucket4j.distributed.remote.Request;
import io.github.bucket4j.distributed.serialization.DataOutputSerializationAdapter;
import io.github.bucket4j.distributed.serialization.Scope;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Keeps Bucket4j's buckets in the cluster, with the guarantees and the memory limit of a
 * {@link dev.grapevine.limit.RateLimiter}. All proxy managers of a cluster share one key space.
 *
 * <pre>{@code
 * ProxyManager<String> buckets = GrapevineProxyManager.builder(grapevine).build();
 * boolean isGranted = buckets.getProxy(user, () -> configuration).tryConsume(1);
 * }</pre>
 */
public final class GrapevineProxyManager extends AbstractProxyManager<String> {

    private static final byte[] REMOVE = {};

    private final BucketStore store;
    private final @Nullable Duration timeout;

    private GrapevineProxyManager(Builder builder) {
        super(builder.getClientSideConfig());
        Grapevine node = builder.grapevine;
        this.store = node.bucketStore("bucket4j", (bucket, command) -> apply(bucket, command, node.clockCorrection()));
        this.timeout = builder.getRequestTimeoutNanos().map(Duration::ofNanos).orElse(null);
    }

    /**
     * Returns a builder with Bucket4j's usual options. By default, a bucket expires a minute after it has refilled.
     * Without a request timeout, a call waits up to a second for members that do not answer.
     *
     * @param grapevine the node, which need not be running
     * @return the builder
     */
    public static Builder builder(Grapevine grapevine) {
        return new Builder(grapevine);
    }

    /** Builds a {@link GrapevineProxyManager}. */
    public static final class Builder extends AbstractProxyManagerBuilder<String, GrapevineProxyManager, Builder> {

        private final Grapevine grapevine;

        private Builder(Grapevine grapevine) {
            this.grapevine = grapevine;
            expirationAfterWrite(
                    ExpirationAfterWriteStrategy.basedOnTimeForRefillingBucketUpToMax(Duration.ofMinutes(1)));
        }

        @Override
        public GrapevineProxyManager build() {
            return new GrapevineProxyManager(this);
        }

        @Override
        public boolean isExpireAfterWriteSupported() {
            return true;
        }
    }

    private static byte[] apply(BucketStore.Bucket bucket, byte[] command, Duration correction) {
        if (command.length == 0) {
            bucket.set(REMOVE, 0);
            return REMOVE;
        }
        return new AbstractBinaryTransaction(correction.isZero() ? command : dated(command, correction)) {
            @Override
            public boolean exists() {
                return bucket.state() != null;
            }

            @Override
            protected byte @Nullable [] getRawState() {
                return bucket.state();
            }

            @Override
            protected void setRawState(byte[] bytes, RemoteBucketState state) {
                ExpirationAfterWriteStrategy expiry = getExpirationStrategy();
                long millis = expiry == null || (expiresWhenFull(expiry) && hasCredit(state))
                        ? -1
                        : expiry.calculateTimeToLiveMillis(state, getCurrentTimeNanos());
                bucket.set(bytes, millis < 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis));
            }
        }.execute();
    }

    /** Bucket4j reads the system clock unless the request has a time. */
    private static byte[] dated(byte[] command, Duration correction) {
        try {
            Request<?> request = Request.SERIALIZATION_HANDLE.deserialize(
                    DataOutputSerializationAdapter.INSTANCE, new DataInputStream(new ByteArrayInputStream(command)));
            return request.getClientSideTime() != null
                    ? command
                    : encode(new Request<>(
                            request.getCommand(),
                            request.getBackwardCompatibilityVersion(),
                            TimeMeter.SYSTEM_MILLISECONDS.currentTimeNanos() + correction.toNanos(),
                            request.getExpirationStrategy()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean expiresWhenFull(ExpirationAfterWriteStrategy expiry) {
        return expiry instanceof BasedOnTimeForRefillingBucketUpToMaxExpirationAfterWriteStrategy;
    }

    /** Returns whether {@code forceAddTokens} has raised a bucket above its capacity, which a new one would lack. */
    private static boolean hasCredit(RemoteBucketState state) {
        Bandwidth[] limits = state.getConfiguration().getBandwidths();
        for (int i = 0; i < limits.length; i++) {
            if (state.getState().getCurrentSize(i) > limits[i].getCapacity()) {
                return true;
            }
        }
        return false;
    }

    private Mono<byte[]> run(String key, byte[] command) {
        Duration limit = timeout;
        return limit == null
                ? store.execute(key, command)
                : store.execute(key, command, limit)
                        .onErrorMap(
                                TimeoutException.class,
                                late -> BucketExceptions.timeoutReached(limit.toNanos(), limit.toNanos()));
    }

    /** Throws Bucket4j's own exception for a timeout, as its other proxy managers do. */
    private static <T> T await(CompletableFuture<T> result) {
        try {
            return result.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof io.github.bucket4j.TimeoutException late ? late : e;
        }
    }

    @Override
    protected <T> CommandResult<T> execute(String key, Request<T> request) {
        return await(executeAsync(key, request));
    }

    @Override
    protected <T> CompletableFuture<CommandResult<T>> executeAsync(String key, Request<T> request) {
        return run(key, encode(request)).map(GrapevineProxyManager::<T>decode).toFuture();
    }

    /** Bucket4j's helper for this has different signatures in its minor versions. */
    private static byte[] encode(Request<?> request) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            Request.SERIALIZATION_HANDLE.serialize(
                    DataOutputSerializationAdapter.INSTANCE,
                    new DataOutputStream(bytes),
                    request,
                    request.getBackwardCompatibilityVersion(),
                    Scope.REQUEST);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    @SuppressWarnings("unchecked") // the reply belongs to the request
    private static <T> CommandResult<T> decode(byte[] reply) {
        try {
            return (CommandResult<T>) CommandResult.SERIALIZATION_HANDLE.deserialize(
                    DataOutputSerializationAdapter.INSTANCE, new DataInputStream(new ByteArrayInputStream(reply)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void removeProxy(String key) {
        await(removeAsync(key));
    }

    @Override
    protected CompletableFuture<Void> removeAsync(String key) {
        return run(key, REMOVE).then().toFuture();
    }

    @Override
    public boolean isAsyncModeSupported() {
        return true;
    }

    @Override
    public boolean isExpireAfterWriteSupported() {
        return true;
    }
}
