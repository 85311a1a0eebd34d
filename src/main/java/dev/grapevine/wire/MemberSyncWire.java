package dev.grapevine.wire;

import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MembershipFrame.Part;
import dev.grapevine.protocol.frame.MembershipFrame.Sync;
import dev.grapevine.protocol.frame.MembershipFrame.SyncBuckets;
import dev.grapevine.protocol.frame.MembershipFrame.SyncDigest;
import dev.grapevine.protocol.frame.MembershipFrame.SyncHashes;
import dev.grapevine.protocol.frame.MembershipFrame.SyncRequest;
import java.util.List;

/** Encodes and decodes the bodies of the frames that synchronize two member tables. */
final class MemberSyncWire {

    /** The block length, both bucket numbers and the count. */
    private static final int MIN_PART_BYTES = 6;

    private MemberSyncWire() {}

    static int typeOf(MembershipFrame frame) {
        if (frame instanceof SyncDigest) {
            return FrameType.SYNC_DIGEST;
        } else if (frame instanceof SyncBuckets) {
            return FrameType.SYNC_BUCKETS;
        } else if (frame instanceof SyncHashes) {
            return FrameType.SYNC_HASHES;
        } else if (frame instanceof SyncRequest) {
            return FrameType.SYNC_REQUEST;
        }
        return FrameType.SYNC;
    }

    /** Writes the body of a sync frame, and returns false for any other frame. */
    static boolean write(WireWriter out, MembershipFrame frame) {
        if (frame instanceof Sync) {
            MemberRumorWire.writeAll(out, frame.rumors());
        } else if (frame instanceof SyncDigest digest) {
            out.writeVarint(digest.members(), "members");
            out.writeLong(digest.hash());
            MemberRumorWire.writeAll(out, digest.rumors());
            if (digest.reported()) {
                out.writeBoolean(true);
            }
        } else if (frame instanceof SyncBuckets buckets) {
            writeHashes(out, buckets.hashes(), MembershipFrame.SYNC_BUCKETS);
        } else if (frame instanceof SyncHashes hashes) {
            writeParts(out, hashes.parts());
        } else if (frame instanceof SyncRequest request) {
            out.writeBoolean(request.whole());
            writeHashes(out, request.hashes(), MembershipFrame.MAX_HASHES);
        } else {
            return false;
        }
        return true;
    }

    private static void writeParts(WireWriter out, List<Part> parts) {
        out.writeCount(parts.size(), MembershipFrame.SYNC_BUCKETS, "parts");
        for (Part part : parts) {
            int block = out.open();
            out.writeByte(part.first());
            out.writeByte(part.last());
            writeHashes(out, part.hashes(), MembershipFrame.MAX_HASHES);
            out.close(block);
        }
    }

    private static void writeHashes(WireWriter out, List<Long> hashes, int max) {
        out.writeCount(hashes.size(), max, "hashes");
        for (long hash : hashes) {
            out.writeLong(hash);
        }
    }

    static Sync readSync(WireReader in) {
        return new Sync(MemberRumorWire.readAll(in));
    }

    static SyncDigest readDigest(WireReader in) {
        return new SyncDigest(
                in.readInt(Integer.MAX_VALUE, "members"),
                in.readLong("hash"),
                MemberRumorWire.readAll(in),
                in.remaining() > 0 && in.readBoolean("reported"));
    }

    static SyncBuckets readBuckets(WireReader in) {
        return new SyncBuckets(readHashes(in, MembershipFrame.SYNC_BUCKETS));
    }

    static SyncHashes readHashes(WireReader in) {
        Part[] parts = new Part[in.readCount(MembershipFrame.SYNC_BUCKETS, MIN_PART_BYTES, "parts")];
        for (int i = 0; i < parts.length; i++) {
            int block = in.open("part");
            parts[i] =
                    new Part(in.readByte("bucket"), in.readByte("bucket"), readHashes(in, MembershipFrame.MAX_HASHES));
            in.close(block);
        }
        return new SyncHashes(ValueWire.listOf(parts));
    }

    static SyncRequest readRequest(WireReader in) {
        return new SyncRequest(in.readBoolean("whole"), readHashes(in, MembershipFrame.MAX_HASHES));
    }

    private static List<Long> readHashes(WireReader in, int max) {
        Long[] hashes = new Long[in.readCount(max, Long.BYTES, "hashes")];
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = in.readLong("hash");
        }
        return ValueWire.listOf(hashes);
    }
}
