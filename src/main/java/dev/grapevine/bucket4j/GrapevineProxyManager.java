package dev.grapevine.bucket4j;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.BucketStore;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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

    private GrapevineProxyManager(Builder builder) {
        super(builder.getClientSideConfig());
        this.store = builder.grapevine.bucketStore("bucket4j", GrapevineProxyManager::apply);
    }

    /**
     * Returns a builder with Bucket4j's usual options. The request timeout has no effect: a call waits a second for
     * each of at most two members.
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

    private static byte[] apply(BucketStore.Bucket bucket, byte[] command) {
        if (command.length == 0) {
            bucket.set(REMOVE, 0);
            return REMOVE;
        }
        return new AbstractBinaryTransaction(command) {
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
                long millis = expiry == null ? -1 : expiry.calculateTimeToLiveMillis(state, getCurrentTimeNanos());
                bucket.set(bytes, millis < 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis));
            }
        }.execute();
    }

    @Override
    protected <T> CommandResult<T> execute(String key, Request<T> request) {
        return executeAsync(key, request).join();
    }

    @Override
    protected <T> CompletableFuture<CommandResult<T>> executeAsync(String key, Request<T> request) {
        return store.execute(key, encode(request))
                .map(GrapevineProxyManager::<T>decode)
                .toFuture();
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
        removeAsync(key).join();
    }

    @Override
    protected CompletableFuture<Void> removeAsync(String key) {
        return store.execute(key, REMOVE).then().toFuture();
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
