package dev.grapevine.wire;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.ClockFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StoreList;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts batches of frames to and from wire frames. A wire frame is a format version followed by the type, length and
 * body of each frame, so a reader can skip unknown types and trailing fields. See {@code docs/internals/wire-format.md}.
 *
 * <p>This class is not thread-safe: it reuses a scratch array between calls.
 *
 * @hidden
 */
public final class FrameCodec {

    /** The format version that starts each wire frame. It changes only if older readers could not parse the rest. */
    public static final int FORMAT_VERSION = 1;

    private static final Lane[] LANES = {Lane.CONTROL, Lane.CRITICAL, Lane.DATA, Lane.BULK};

    private final WireWriter writer = new WireWriter();
    private final WireReader reader = new WireReader();

    /** Creates a codec with its own scratch array. */
    public FrameCodec() {}

    /**
     * Encodes frames as one wire frame.
     *
     * @param frames the frames
     * @param allocator the allocator for the buffer
     * @return a new buffer of exactly the encoded size, owned by the caller
     * @throws IllegalArgumentException if a frame exceeds its documented limits or has a negative value in an unsigned
     *     field, or the wire frame is 16 MiB or longer; no buffer is allocated in that case
     */
    public ByteBuf encode(List<Frame> frames, ByteBufAllocator allocator) {
        writer.reset();
        writer.writeByte(FORMAT_VERSION);
        for (int i = 0; i < frames.size(); i++) {
            write(frames.get(i));
        }
        return writer.toBuffer(allocator);
    }

    private void write(Frame frame) {
        if (frame instanceof DisseminationFrame dissemination) {
            DisseminationWire.write(writer, dissemination);
        } else if (frame instanceof CallSegment segment) {
            CallWire.write(writer, segment);
        } else if (frame instanceof MembershipFrame membership) {
            MembershipWire.write(writer, membership);
        } else if (frame instanceof ContextFrame context) {
            SettledWire.write(writer, context, this::write);
        } else if (frame instanceof AntiEntropyFrame.RangeFrame range) {
            RangeWire.write(writer, range);
        } else if (frame instanceof AntiEntropyFrame antiEntropy) {
            AntiEntropyWire.write(writer, antiEntropy);
        } else if (frame instanceof OverlayFrame overlay) {
            OverlayWire.write(writer, overlay);
        } else if (frame instanceof EpidemicFrame epidemic) {
            EpidemicWire.write(writer, epidemic);
        } else if (frame instanceof StoreList list) {
            AntiEntropyWire.write(writer, list);
        } else if (frame instanceof Relayed relayed) {
            write(relayed);
        } else if (frame instanceof ClockFrame clock) {
            ClockWire.write(writer, clock);
        }
    }

    private void write(Relayed relayed) {
        int body = writer.open(FrameType.RELAYED);
        ValueWire.writeOrigin(writer, relayed.sender());
        writer.writeCount(relayed.to().size(), Relayed.MAX_RECEIVERS, "receivers");
        relayed.to().forEach(receiver -> ValueWire.writeOrigin(writer, receiver));
        writer.writeByte(List.of(LANES).indexOf(relayed.lane()));
        write(relayed.frame());
        if (relayed.version() > 1) {
            writer.writeVarint(relayed.version(), "version");
            if (relayed.uptimeMillis() > 0) {
                writer.writeVarint(relayed.uptimeMillis(), "uptime");
            }
        }
        writer.close(body);
    }

    private static @Nullable Frame readRelayed(WireReader in) {
        Origin sender = in.readOrigin();
        Origin[] to = new Origin[in.readCount(Relayed.MAX_RECEIVERS, ValueWire.MIN_ORIGIN_BYTES, "receivers")];
        for (int i = 0; i < to.length; i++) {
            to[i] = in.readOrigin();
        }
        int lane = in.readByte("lane");
        int type = in.readByte("frame type");
        int inner = in.open("frame");
        Frame frame = lane >= LANES.length || type == FrameType.RELAYED ? null : readBody(type, in);
        in.close(inner);
        int version = in.remaining() > 0 ? Math.max(1, in.readInt(Integer.MAX_VALUE, "version")) : 1;
        long uptime = version > 1 && in.remaining() > 0 ? in.readVarint("uptime") : 0;
        return frame != null && Relayed.canCarry(frame)
                ? new Relayed(sender, ValueWire.listOf(to), LANES[lane], frame, version, uptime)
                : null; // skipped like an unknown type
    }

    /**
     * Decodes a complete wire frame. For any input, it allocates at most a small multiple of the buffer's length. The
     * frames share no memory with the buffer.
     *
     * @param buffer the input; its indices and reference count are not changed
     * @return the frames and the number of skipped elements
     * @throws MalformedFrameException if the input violates the format
     */
    public Decoded decode(ByteBuf buffer) {
        return decode(ByteBufUtil.getBytes(buffer), 0);
    }

    /** Like {@link #decode(ByteBuf)}, for the rest of an array that the frames may share, so it must never change. */
    public Decoded decode(byte[] array, int offset) {
        WireReader in = reader;
        in.reset(array, offset);
        int version = in.readByte("format version");
        if (version != FORMAT_VERSION) {
            throw new MalformedFrameException("format version must be " + FORMAT_VERSION + ", but was " + version);
        }
        List<Frame> frames = new ArrayList<>(2);
        while (in.remaining() > 0) {
            int type = in.readByte("frame type");
            int outer = in.open("frame");
            Frame frame = readBody(type, in);
            in.close(outer);
            if (frame == null) {
                in.countSkipped();
            } else {
                frames.add(frame);
            }
        }
        return new Decoded(Collections.unmodifiableList(frames), in.skipped());
    }

    static @Nullable Frame readBody(int type, WireReader in) {
        return switch (type) {
            case FrameType.PING -> MembershipWire.readPing(in);
            case FrameType.ACK -> MembershipWire.readAck(in);
            case FrameType.PING_REQUEST -> MembershipWire.readPingRequest(in);
            case FrameType.NACK -> MembershipWire.readNack(in);
            case FrameType.GOSSIP -> MembershipWire.readGossip(in);
            case FrameType.SYNC -> MemberSyncWire.readSync(in);
            case FrameType.SYNC_DIGEST -> MemberSyncWire.readDigest(in);
            case FrameType.SYNC_BUCKETS -> MemberSyncWire.readBuckets(in);
            case FrameType.SYNC_HASHES -> MemberSyncWire.readHashes(in);
            case FrameType.SYNC_REQUEST -> MemberSyncWire.readRequest(in);
            case FrameType.LEAVE -> MembershipWire.readLeave(in);
            case FrameType.LEAVE_ACK -> MembershipWire.readLeaveAck(in);
            case FrameType.METADATA_REQUEST -> MembershipWire.readMetadataRequest(in);
            case FrameType.METADATA -> MembershipWire.readMetadata(in);
            case FrameType.PUBLICATIONS -> DisseminationWire.readPublications(in);
            case FrameType.STREAM_DIGEST -> DisseminationWire.readDigest(in);
            case FrameType.STREAM_QUERY -> DisseminationWire.readQuery(in);
            case FrameType.UNKNOWN_STREAM -> DisseminationWire.readUnknown(in);
            case FrameType.PULL -> DisseminationWire.readPull(in);
            case FrameType.UNAVAILABLE -> DisseminationWire.readUnavailable(in);
            case FrameType.GRAFT -> DisseminationWire.readGraft(in);
            case FrameType.PRUNE -> DisseminationWire.readPrune(in);
            case FrameType.ANNOUNCEMENT -> DisseminationWire.readAnnouncement(in);
            case FrameType.CHUNK_REQUEST -> DisseminationWire.readChunkRequest(in);
            case FrameType.CHUNK -> DisseminationWire.readChunk(in);
            case FrameType.CREDIT -> DisseminationWire.readCredit(in);
            case FrameType.CREDIT_REQUEST -> DisseminationWire.readCreditRequest(in);
            case FrameType.INTEREST -> InterestWire.readInterest(in);
            case FrameType.STREAM_CLOCK -> InterestWire.readClock(in);
            case FrameType.RESUMED -> InterestWire.readResumed(in);
            case FrameType.HISTORY_QUERY -> HistoryWire.readQuery(in);
            case FrameType.HISTORY -> HistoryWire.readHistory(in);
            case FrameType.RELAYED -> readRelayed(in);
            case FrameType.OPERATIONS -> AntiEntropyWire.readOperations(in);
            case FrameType.STORE_DIGEST -> AntiEntropyWire.readDigest(in);
            case FrameType.STORE_SUMMARY -> AntiEntropyWire.readSummary(in);
            case FrameType.IDLE_SUMMARY -> AntiEntropyWire.readIdleSummary(in);
            case FrameType.STATE_REQUEST -> AntiEntropyWire.readRequest(in);
            case FrameType.STATE_OFFER -> AntiEntropyWire.readOffer(in);
            case FrameType.STATE_CHUNK -> AntiEntropyWire.readChunk(in);
            case FrameType.APPLIED_QUERY -> AntiEntropyWire.readQuery(in);
            case FrameType.APPLIED -> AntiEntropyWire.readApplied(in, false);
            case FrameType.APPLIED_RECOVERING -> AntiEntropyWire.readApplied(in, true);
            case FrameType.INVENTORY_QUERY -> AntiEntropyWire.readInventoryQuery(in);
            case FrameType.INVENTORY -> AntiEntropyWire.readInventory(in);
            case FrameType.RANGE_QUERY -> RangeWire.readQuery(in);
            case FrameType.STATE_OUTLINE -> RangeWire.readOutline(in);
            case FrameType.RANGE_SUMS -> RangeWire.readSums(in);
            case FrameType.RANGE_ENTRIES -> RangeWire.readEntries(in);
            case FrameType.COMPRESSED -> SettledWire.readCompressed(in);
            case FrameType.SETTLED_QUERY -> SettledWire.readQuery(in);
            case FrameType.SETTLED_ANSWER -> SettledWire.readAnswer(in);
            case FrameType.STORE_LIST -> AntiEntropyWire.readList(in);
            case FrameType.NEIGHBOUR -> OverlayWire.readNeighbour(in);
            case FrameType.VACANCY -> OverlayWire.readVacancy(in);
            case FrameType.KEEP -> new OverlayFrame.Keep();
            case FrameType.RELEASE -> new OverlayFrame.Release();
            case FrameType.DISCONNECT -> new OverlayFrame.Disconnect();
            case FrameType.JOIN -> new OverlayFrame.Join();
            case FrameType.FORWARD_JOIN -> OverlayWire.readForwardJoin(in);
            case FrameType.OFFER -> EpidemicWire.readOffer(in);
            case FrameType.ANSWER -> EpidemicWire.readAnswer(in);
            case FrameType.VERDICTS -> EpidemicWire.readVerdicts(in);
            case FrameType.TREE_UPDATE -> EpidemicWire.readTreeUpdate(in);
            case FrameType.CALL_SEGMENT -> CallWire.read(in);
            case FrameType.CLOCK_QUERY -> ClockWire.readQuery(in);
            case FrameType.CLOCK_ANSWER -> ClockWire.readAnswer(in);
            default -> null;
        };
    }
}
