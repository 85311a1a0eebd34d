package dev.grapevine.runtime.limit;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.protocol.calls.Rendezvous;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The hash of a store's name and a key. A {@link StoredBucket} is its own key, which saves an object for each. */
sealed class BucketKey permits StoredBucket {

    final long high;
    final long low;

    BucketKey(long high, long low) {
        this.high = high;
        this.low = low;
    }

    /** Clients choose the keys, so they must not be able to find collisions. */
    static BucketKey of(String store, String key) {
        byte[] text = (store + '\0' + key).getBytes(StandardCharsets.UTF_8);
        ByteBuffer hash = ByteBuffer.wrap(Hashes.sha256().digest(text));
        return new BucketKey(hash.getLong(), hash.getLong());
    }

    final long rank(MemberId member) {
        return Rendezvous.rank(high, member);
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof BucketKey key && high == key.high && low == key.low;
    }

    @Override
    public final int hashCode() {
        return Long.hashCode(low);
    }
}
