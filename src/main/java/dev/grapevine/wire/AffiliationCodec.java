package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Affiliation;
import dev.grapevine.protocol.frame.Affiliation.Listing;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes the {@link Affiliation} at the end of a hello.
 *
 * @hidden
 */
public final class AffiliationCodec {

    private static final List<Listing> LISTINGS = List.of(Listing.values());

    private AffiliationCodec() {}

    public static Bytes encode(Affiliation affiliation) {
        WireWriter out = new WireWriter();
        writeLongs(out, affiliation.lineage(), Affiliation.MAX_LINEAGE, "lineage");
        Origin expected = affiliation.expected();
        out.writeBoolean(expected != null);
        if (expected != null) {
            ValueWire.writeOrigin(out, expected);
        }
        out.writeByte(LISTINGS.indexOf(affiliation.listing()));
        writeLongs(out, affiliation.seeds(), Affiliation.MAX_SEEDS, "seeds");
        out.writeVarint(affiliation.uptimeMillis(), "uptime");
        out.writeVarint(affiliation.systemMillis(), "system clock");
        return out.toBytes();
    }

    /**
     * Decodes an affiliation, and skips the fields of later versions.
     *
     * @throws MalformedFrameException if the input is not a valid affiliation
     */
    public static Affiliation decode(Bytes bytes) {
        WireReader in = new WireReader();
        in.reset(bytes.toArray(), 0);
        List<Long> lineage = readLongs(in, Affiliation.MAX_LINEAGE, "lineage");
        Origin expected = in.readBoolean("expected member") ? in.readOrigin() : null;
        int listing = in.readByte("listing");
        return new Affiliation(
                lineage,
                expected,
                listing < LISTINGS.size() ? LISTINGS.get(listing) : Listing.NONE,
                readLongs(in, Affiliation.MAX_SEEDS, "seeds"),
                in.remaining() > 0 ? in.readVarint("uptime") : 0,
                in.remaining() > 0 ? in.readVarint("system clock") : 0);
    }

    private static void writeLongs(WireWriter out, List<Long> values, int max, String field) {
        out.writeCount(values.size(), max, field);
        values.forEach(out::writeLong);
    }

    private static List<Long> readLongs(WireReader in, int max, String field) {
        List<Long> values = new ArrayList<>();
        for (int left = in.readCount(max, Long.BYTES, field); left > 0; left--) {
            values.add(in.readLong(field));
        }
        return values;
    }
}
