package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.AppliedQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cursor;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cut;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.IdleSummary;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.frame.AntiEntropyFrame.InventoryQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeSums;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Span;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOffer;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreSummary;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.ClockFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.DisseminationFrame.UnknownStream;
import dev.grapevine.protocol.frame.EpidemicFrame.Answer;
import dev.grapevine.protocol.frame.EpidemicFrame.Name;
import dev.grapevine.protocol.frame.EpidemicFrame.Offer;
import dev.grapevine.protocol.frame.EpidemicFrame.Rumor;
import dev.grapevine.protocol.frame.EpidemicFrame.TreeUpdate;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdict;
import dev.grapevine.protocol.frame.EpidemicFrame.Verdicts;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame.Ack;
import dev.grapevine.protocol.frame.MembershipFrame.Gossip;
import dev.grapevine.protocol.frame.MembershipFrame.Leave;
import dev.grapevine.protocol.frame.MembershipFrame.LeaveAck;
import dev.grapevine.protocol.frame.MembershipFrame.Metadata;
import dev.grapevine.protocol.frame.MembershipFrame.MetadataRequest;
import dev.grapevine.protocol.frame.MembershipFrame.Nack;
import dev.grapevine.protocol.frame.MembershipFrame.Part;
import dev.grapevine.protocol.frame.MembershipFrame.Ping;
import dev.grapevine.protocol.frame.MembershipFrame.PingRequest;
import dev.grapevine.protocol.frame.MembershipFrame.Sync;
import dev.grapevine.protocol.frame.MembershipFrame.SyncBuckets;
import dev.grapevine.protocol.frame.MembershipFrame.SyncDigest;
import dev.grapevine.protocol.frame.MembershipFrame.SyncHashes;
import dev.grapevine.protocol.frame.MembershipFrame.SyncRequest;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.DialFailure;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Holds the format to files that were written once: members of different releases talk to each other. If one of these
 * tests fails, the format has changed under the releases that are out. To write the files of a new frame, or to change
 * the format on purpose, run this class with {@code -Dgrapevine.golden.write=true} and look at the difference.
 */
class GoldenFramesTest {

    private static final Path FILES = Path.of("src/test/resources/wire/v1");

    private static final Origin A =
            new Origin(new MemberId(0x0102030405060708L, 0x090a0b0c0d0e0f10L), 1_760_000_000_000L);
    private static final Origin B = new Origin(new MemberId(-1, 0x1111111111111111L), 1);
    private static final Member MEMBER = new Member(
            A, "orders-3", new Address("10.0.0.3", 7946), "zürich-a", Map.of("version", "1.2.0", "role", "writer"));
    private static final MemberRumor LEFT = new MemberRumor.Left(B, 5);
    private static final List<MemberRumor> RUMORS = List.of(
            new MemberRumor.Alive(MEMBER, 300),
            new MemberRumor.Suspect(B, 4, A, MemberRumor.Evidence.REFUSED),
            new MemberRumor.Suspect(A, 0, B, MemberRumor.Evidence.SILENCE),
            new MemberRumor.Dead(B, 4, A),
            LEFT);
    private static final CausalContext CONTEXT = new CausalContext(
            VersionVector.of(Map.of(A, 1000L, B, 1L)), List.of(new DotRange(B, 4, 4), new DotRange(B, 7, 12)));
    private static final Cut CUT = new Cut(
            Bytes.utf8("user/"), List.of(Bytes.utf8("f"), Bytes.EMPTY), Bytes.copyOf(new byte[] {1, 2, 3, 4, 5, 6, 7, 8
            }));
    private static final HybridTimestamp STAMP = new HybridTimestamp(1_760_000_000_123L, 2);

    private static final Rumor TOLD = new Rumor(
            "flags",
            new Operation(new Dot(A, 12), STAMP, Bytes.utf8("dark"), Bytes.utf8("on"), List.of(new Dot(B, 3))),
            300);
    private static final Verdict VERDICT = new Verdict(new Name("flags", new Dot(A, 12)), false, 65_536);

    private static final List<CallMessage> CALL_MESSAGES = List.of(
            new CallMessage.Offer(new CallName(false, "prices"), 1_024),
            new CallMessage.Sync(),
            new CallMessage.Synced(),
            new CallMessage.Part(Bytes.utf8("app")),
            new CallMessage.Call(300, new CallName(false, "prices"), 10_000_000_000L, 16, 0, Bytes.utf8("le")),
            new CallMessage.Call(301, new CallName(true, "Bücher"), 0, 0, 2, Bytes.EMPTY),
            new CallMessage.Reply(7, Status.LAST, 130, Bytes.utf8("1.20")),
            new CallMessage.More(300, 512),
            new CallMessage.Grant(new CallName(true, "mail"), 3),
            new CallMessage.GrantEnd(new CallName(true, "mail"), true));

    private static final List<CallMessage> MOVING_MESSAGES =
            List.of(new CallMessage.Waiting(300, true), new CallMessage.Withdraw(300));

    private static final List<CallMessage> POLL_MESSAGES =
            List.of(new CallMessage.Poll(3, 300), new CallMessage.Resend(3));

    private final FrameCodec codec = new FrameCodec();

    @TestFactory
    List<DynamicTest> everyFrameIsWrittenAndReadAsInItsFile() {
        return frames().entrySet().stream()
                .map(golden -> DynamicTest.dynamicTest(golden.getKey(), () -> {
                    ByteBuf wire = codec.encode(golden.getValue(), UnpooledByteBufAllocator.DEFAULT);
                    byte[] file = checkFile(golden.getKey(), ByteBufUtil.getBytes(wire));
                    wire.release();
                    assertThat(codec.decode(Unpooled.wrappedBuffer(file))).isEqualTo(new Decoded(golden.getValue(), 0));
                    assertThat(HeaderWireTest.headersOf(
                                    codec.decode(Unpooled.wrappedBuffer(file)).frames()))
                            .isEqualTo(HeaderWireTest.headersOf(golden.getValue()));
                }))
                .toList();
    }

    @Test
    void theFlagThatEarlierReleasesAppendToAnInventoryQueryIsSkipped() throws IOException {
        String hex = Files.readString(FILES.resolve("inventory-query-with-summaries.hex"));

        assertThat(codec.decode(Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex.replaceAll("\\s", "")))))
                .isEqualTo(new Decoded(List.of(new InventoryQuery("flags", -2)), 0));
    }

    @Test
    void helloIsWrittenAndReadAsInItsFile() throws IOException {
        Hello hello = new Hello("orders", 1, 3, MEMBER);
        ByteBuf wire = HelloCodec.encode(hello, UnpooledByteBufAllocator.DEFAULT);
        byte[] file = checkFile("hello", ByteBufUtil.getBytes(wire));
        wire.release();
        assertThat(HelloCodec.decode(Unpooled.wrappedBuffer(file))).isEqualTo(hello);
    }

    @Test
    void refusalIsWrittenAndReadAsItAlwaysWas() {
        Refusal refusal = new Refusal(DialFailure.FOREIGN_CLUSTER, "this is cluster 'orders'");
        String text = "GRAPEVINE/1 FOREIGN_CLUSTER this is cluster 'orders'";
        assertThat(HelloCodec.encodeRefusal(refusal)).isEqualTo(text);
        assertThat(HelloCodec.decodeRefusal(text)).isEqualTo(refusal);
    }

    @Test
    void everyTypeOfFrameHasAFile() {
        Set<Class<?>> covered = new HashSet<>();
        frames().values().forEach(batch -> batch.forEach(frame -> covered.add(frame.getClass())));
        assertThat(covered).containsExactlyInAnyOrderElementsOf(FrameTypes.all());
    }

    @Test
    void everyTypeOfCallMessageIsInAFile() {
        assertThat(Stream.of(CALL_MESSAGES, MOVING_MESSAGES, POLL_MESSAGES).flatMap(List::stream))
                .extracting(Object::getClass)
                .hasSameElementsAs(FrameTypes.callMessages());
    }

    private static Frame settledAnswer() {
        SettledDots.Builder both = new SettledDots.Builder(2);
        both.add(A, 300, List.of());
        both.add(B, 0, List.of(new DotRange(B, 3, 5)));
        SettledDots dots = both.build();
        return new ContextFrame.SettledAnswer(List.of(
                new ContextFrame.Suffix(dots.hash(), 0, dots),
                new ContextFrame.Suffix(-2, 300, dots.filter(B::equals))));
    }

    private static Map<String, List<Frame>> frames() {
        Map<String, List<Frame>> frames = new TreeMap<>();
        frames.put("empty", List.of());
        frames.put("call-segment-moving-requests", List.of(new CallSegment(1, 2, 3, 4, MOVING_MESSAGES)));
        frames.put("call-segment-polls", List.of(new CallSegment(1, 2, 0, 4, POLL_MESSAGES)));
        frames.put("call-segment-mark", List.of(new CallSegment(1, 2, 3, 4, List.of(new CallMessage.Sync(300, true)))));
        frames.put(
                "call-segment-copies",
                List.of(new CallSegment(
                        1, 2, 0, 4, List.of(new CallMessage.Sync(300, true, 5), new CallMessage.Synced(6, 7)))));
        for (Frame frame : List.<Frame>of(
                new Ping(-2, B, RUMORS),
                new Ack(0x0102030405060708L, List.of()),
                new PingRequest(7, A, List.of(LEFT)),
                new Nack(7, List.of()),
                new Gossip(RUMORS),
                new Sync(RUMORS),
                new SyncDigest(10_000, -3, List.of(LEFT)),
                new SyncBuckets(List.of(0x0102030405060708L, -1L)),
                new SyncHashes(List.of(new Part(0, 3, List.of(5L, -6L)), new Part(9, 255, List.of()))),
                new SyncRequest(false, List.of(7L)),
                new Leave(List.of(LEFT)),
                new LeaveAck(List.of()),
                new MetadataRequest(B, 300),
                new Metadata(new MemberRumor.Alive(MEMBER, 300), MEMBER.metadata()),
                new OverlayFrame.Neighbour(true),
                new OverlayFrame.Release(),
                new OverlayFrame.Keep(),
                new OverlayFrame.Vacancy(A, 31),
                new OverlayFrame.Disconnect(),
                new OverlayFrame.Join(),
                new OverlayFrame.ForwardJoin(A, MEMBER.address(), 6),
                new Publications(
                        A,
                        "chat",
                        128,
                        List.of(Bytes.utf8("hello"), Bytes.EMPTY, Bytes.utf8("world")),
                        new PathMetrics(3, 1_500)),
                new StreamDigest(List.of(
                        new StreamState(A, "chat", 1, 100, 130),
                        new StreamState(B, "Bücher", 9, 9, 8, 2, new PathMetrics(4, 70_000)))),
                new StreamQuery(B, "chat"),
                new UnknownStream(B, "chat"),
                new Pull(A, "chat", 129, 16_384),
                new Unavailable(A, "chat", 1, Long.MAX_VALUE),
                new Graft(A),
                new Prune(B),
                new Credit("chat", 130, new Demand(65_536, 30_000, true)),
                new CreditRequest("chat"),
                new StreamClock("chat", -2),
                new Resumed("chat", 3, 129, 300),
                new HistoryQuery(3, "chat", 7, 129),
                new History(3, -2, List.of(new StreamHistory("chat", 129, 300, List.of(new TimeMark(130, 70_000)))), 8),
                new Announcement(A, "chat", 7, 4 << 20, new PathMetrics(2, 900)),
                new ChunkRequest(A, "chat", 7, 49_152, 49_152),
                new Chunk(A, "chat", 7, 98_304, Bytes.utf8("the end")),
                new Relayed(A, List.of(B), Lane.BULK, new Pull(A, "chat", 129, 16_384)),
                new Operations(
                        "flags",
                        List.of(
                                new Operation(
                                        new Dot(A, 12),
                                        STAMP,
                                        Bytes.utf8("dark"),
                                        Bytes.utf8("on"),
                                        List.of(new Dot(B, 3))),
                                new Operation(new Dot(A, 13), STAMP, Bytes.utf8("beta"), null, List.of()),
                                new Operation(new Dot(A, 14), STAMP, Bytes.EMPTY, Bytes.EMPTY, List.of()))),
                new StoreDigest("flags", CONTEXT, true),
                new StoreList(true, List.of(new StoreList.Held("flags", 300))),
                new StateRequest("flags", -9, new Cursor(Bytes.utf8("d"), new Dot(B, 3))),
                new Applied("flags", 9, CONTEXT),
                new InventoryQuery("flags", -2),
                new IdleSummary("flags", "users", List.of("jobs"), -2, true),
                new Inventory("flags", "users", true, 3, List.of(new Inventory.Item("flags", CONTEXT, 7))),
                new StateOffer("flags"),
                new ContextFrame.Compressed(List.of(-2L), new Applied("flags", 9, CONTEXT)),
                new ContextFrame.SettledQuery(
                        List.of(new ContextFrame.Wanted("flags", -2, List.of(new ContextFrame.Prefix(300, 5))))),
                settledAnswer(),
                new StoreSummary("flags", 5, -2),
                new RangeQuery("flags", -9, 3, true, List.of(new Span(7, 1), new Span(300, 40))),
                new StateOutline("flags", -9, 300, -2, CONTEXT, CUT),
                new RangeSums("flags", -9, 3, List.of(CUT, Cut.NONE)),
                new RangeEntries(
                        "flags", -9, 3, List.of(new Entry(Bytes.utf8("d"), new Dot(A, 2), STAMP, Bytes.EMPTY))),
                new StateChunk(
                        "flags",
                        77,
                        null,
                        new Cursor(Bytes.utf8("e"), new Dot(B, 7)),
                        List.of(new Entry(Bytes.utf8("dark"), new Dot(A, 12), STAMP, Bytes.utf8("on"))),
                        CONTEXT),
                new CallSegment(1, 2, 300, 299, CALL_MESSAGES),
                new Offer(List.of(TOLD), true, false),
                new Answer(List.of(TOLD), List.of(VERDICT), true),
                new Verdicts(List.of(VERDICT, new Verdict(new Name("Bücher", new Dot(B, 1)), true, 0))))) {
            frames.put(fileNameOf(frame), List.of(frame));
        }
        frames.put(
                "tree-update",
                Stream.of(TreeUpdate.Kind.values())
                        .<Frame>map(kind -> new TreeUpdate(kind, List.of(new TreeUpdate.Position(A, 300))))
                        .toList());
        frames.put("operations-with-sequence", List.of(new Operations("flags", List.of(TOLD.operation()), 300)));
        frames.put("relayed-with-version", List.of(new Relayed(A, List.of(B), Lane.CONTROL, StreamDigest.LAST, 2)));
        frames.put(
                "stream-digest-with-uptime",
                List.of(new StreamDigest(List.of(new StreamState(A, "chat", 3, 1, 2)), 1_500)));
        frames.put("store-digest-with-sum", List.of(new StoreDigest("flags", CONTEXT, false, -2L)));
        frames.put(
                "applied-queries",
                List.of(
                        new AppliedQuery("flags", 9, 0, 0, false),
                        new AppliedQuery("flags", 9, -2, 0, false),
                        new AppliedQuery("flags", 9, 0, 7, false)));
        frames.put("state-request-for-chunks", List.of(new StateRequest("flags", -9, null, 16)));
        CausalContext forgetful = new CausalContext(
                CONTEXT.runs(),
                CONTEXT.cloud(),
                new PrunedOrigins(1_760_000_000_000L, -3, List.of(new Origin(new MemberId(3, 4), 1_750_000_000_000L))));
        frames.put("store-digest-that-has-forgotten", List.of(new StoreDigest("flags", forgetful, false, -2L)));
        frames.put(
                "state-chunk-that-has-forgotten",
                List.of(new StateChunk("flags", 77, null, null, List.of(), forgetful)));
        frames.put("call-segment-with-every-status", List.of(everyStatus()));
        frames.put("interest", everyInterest());
        frames.put("clocks", List.of(new ClockFrame.Query(-2, 300), new ClockFrame.Answer(-2, 300, 7, true)));
        frames.putAll(framesWithHeaders());
        frames.put("batch", List.of(new Ack(1, List.of()), new StateOffer("flags"), new Pull(A, "chat", 2, 3)));
        return frames;
    }

    private static Map<String, List<Frame>> framesWithHeaders() {
        Bytes headers = Headers.of("tenant", "zürich").with("empty", "").toBytes();
        Bytes hello = HeaderedBytes.of(Bytes.utf8("hello"), headers);
        List<Bytes> payloads = List.of(hello, Bytes.utf8("world"), HeaderedBytes.of(Bytes.EMPTY, headers));
        CallMessage call = new CallMessage.Call(300, new CallName(false, "prices"), 0, 16, 0, hello);
        return Map.of(
                "publications-with-headers", List.of(new Publications(A, "chat", 128, payloads)),
                "announcement-with-headers",
                        List.of(new Announcement(A, "chat", 7, 4 << 20, PathMetrics.NONE, headers)),
                "call-segment-with-headers", List.of(new CallSegment(1, 2, 3, 4, List.of(call))));
    }

    /** Names the kinds, so that a change of their order changes the bytes. */
    private static List<Frame> everyInterest() {
        return List.of(
                new Interest("chat", Interest.Kind.MUTE, 2, 0),
                new Interest("chat", Interest.Kind.QUERY, 300, 0),
                new Interest("chat", Interest.Kind.RESUME, 300, -2),
                new Interest("chat", Interest.Kind.CAUGHT_UP, 300, 0));
    }

    /** Names the statuses, so that a change of their order changes the bytes. */
    private static CallSegment everyStatus() {
        List<CallMessage> replies = Stream.of(
                        Status.VALUE,
                        Status.LAST,
                        Status.COMPLETED,
                        Status.FAILED,
                        Status.FAILED_PERMANENTLY,
                        Status.TIMED_OUT,
                        Status.ABANDONED,
                        Status.BUSY,
                        Status.NOT_SERVED)
                .<CallMessage>map(status -> new CallMessage.Reply(7, status, 0, Bytes.EMPTY))
                .toList();
        return new CallSegment(1, 2, 3, 4, replies);
    }

    private static String fileNameOf(Frame frame) {
        return frame.getClass()
                .getSimpleName()
                .replaceAll("(?<=.)([A-Z])", "-$1")
                .toLowerCase(java.util.Locale.ROOT);
    }

    /** Compares with the file, sixteen bytes a line, and gives its bytes. */
    private static byte[] checkFile(String name, byte[] encoded) throws IOException {
        Path file = FILES.resolve(name + ".hex");
        String hex = ByteBufUtil.hexDump(encoded).replaceAll("(.{2})", "$1 ").replaceAll("((?:.. ){16})", "$1\n");
        String lines = hex.replace(" \n", "\n").strip() + "\n";
        if (Boolean.getBoolean("grapevine.golden.write")) {
            Files.createDirectories(FILES);
            Files.writeString(file, lines);
        }
        String golden = Files.readString(file);
        assertThat(lines).as("encoded %s", name).isEqualTo(golden);
        return ByteBufUtil.decodeHexDump(golden.replaceAll("\\s", ""));
    }
}
