package dev.grapevine.wire;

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
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.ClockFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StoreList;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Frames of every type with contents from a seed: small ones mostly, and now and then something at a limit. */
final class RandomFrames {

    /** Of one, two, three and (with its surrogates) four bytes in UTF-8. */
    private static final List<String> LETTERS = List.of("a", "Z", "-", "ä", "ж", "漢", "😀");

    private final Random random;

    /** For odd seeds. Such frames leave out no field, so what a later version appends stands behind the headers. */
    private final boolean hasHeaders;

    private final List<Supplier<Frame>> kinds;

    RandomFrames(long seed) {
        random = new Random(seed);
        hasHeaders = seed % 2 != 0;
        kinds = List.of(
                () -> new MembershipFrame.Ping(random.nextLong(), origin(), rumors()),
                () -> new MembershipFrame.Ack(random.nextLong(), rumors()),
                () -> new MembershipFrame.PingRequest(random.nextLong(), origin(), rumors()),
                () -> new MembershipFrame.Nack(random.nextLong(), rumors()),
                () -> new MembershipFrame.Gossip(rumors()),
                () -> new MembershipFrame.Sync(rumors()),
                () -> new MembershipFrame.SyncDigest(
                        random.nextInt(1 << 20), random.nextLong(), rumors(), random.nextBoolean()),
                () -> new MembershipFrame.SyncBuckets(listOf(random::nextLong)),
                () -> new MembershipFrame.SyncHashes(listOf(this::part)),
                () -> new MembershipFrame.SyncRequest(random.nextBoolean(), listOf(random::nextLong)),
                () -> new MembershipFrame.Leave(rumors()),
                () -> new MembershipFrame.LeaveAck(rumors()),
                () -> new MembershipFrame.MetadataRequest(origin(), number()),
                () -> new MembershipFrame.Metadata(new MemberRumor.Alive(member(), number()), member().metadata()),
                () -> new OverlayFrame.Neighbour(random.nextBoolean()),
                OverlayFrame.Release::new,
                OverlayFrame.Keep::new,
                () -> new OverlayFrame.Vacancy(origin(), random.nextInt(OverlayFrame.VACANCY_STEPS + 1)),
                OverlayFrame.Disconnect::new,
                OverlayFrame.Join::new,
                () -> new OverlayFrame.ForwardJoin(origin(), member().address(), random.nextInt(7)),
                this::publications,
                () -> new DisseminationFrame.StreamDigest(listOf(this::streamState), 1 + random.nextInt(60_000)),
                () -> new DisseminationFrame.StreamQuery(origin(), name()),
                () -> new DisseminationFrame.UnknownStream(origin(), name()),
                () -> new DisseminationFrame.Pull(origin(), name(), number(), number()),
                () -> new DisseminationFrame.Unavailable(origin(), name(), number(), number()),
                () -> new DisseminationFrame.Graft(origin()),
                () -> new DisseminationFrame.Prune(origin()),
                () -> new Credit(name(), number(), new Demand(number(), number(), random.nextBoolean())),
                () -> new CreditRequest(name()),
                () -> new ClockFrame.Query(random.nextLong(), random.nextLong()),
                () -> new ClockFrame.Answer(random.nextLong(), random.nextLong(), number(), random.nextBoolean()),
                () -> new Interest(
                        name(),
                        Interest.Kind.values()[random.nextInt(Interest.Kind.values().length)],
                        number(),
                        random.nextLong()),
                () -> new DisseminationFrame.StreamClock(name(), random.nextLong()),
                () -> new DisseminationFrame.Resumed(name(), number(), number(), number()),
                () -> new HistoryQuery(number(), name(), number(), number()),
                () -> new History(
                        number(),
                        random.nextLong(),
                        List.of(new StreamHistory(
                                name(), number(), number(), List.of(new TimeMark(number(), number())))),
                        number()),
                () -> new DisseminationFrame.Announcement(
                        origin(), name(), number(), random.nextInt(1 << 30), way(), headers()),
                () -> new DisseminationFrame.ChunkRequest(
                        origin(), name(), number(), random.nextInt(1 << 30), random.nextInt(1 << 20)),
                () -> new DisseminationFrame.Chunk(origin(), name(), number(), random.nextInt(1 << 30), bytes(2)),
                () -> new Relayed(origin(), List.of(), Lane.DATA, new CallSegment(1, 2, 0, 3, List.of()), 7, 1),
                () -> new Relayed(
                        origin(), listOf(this::origin), Lane.values()[random.nextInt(4)], publications(), 2, 60_000),
                () -> new AntiEntropyFrame.Operations(name(), listOf(this::operation), number()),
                () -> new AntiEntropyFrame.StoreDigest(name(), context(), random.nextBoolean(), random.nextLong()),
                () -> new AntiEntropyFrame.StoreSummary(name(), random.nextLong(), random.nextLong()),
                () -> new StoreList(
                        random.nextBoolean(),
                        listOf(() -> new StoreList.Held(name(), number())),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        1 + random.nextInt(3_600_000)),
                () -> new AntiEntropyFrame.StateRequest(name(), random.nextLong(), cursor(), 2 + random.nextInt(99)),
                () -> new AntiEntropyFrame.AppliedQuery(name(), number(), -1, -3, true),
                () -> new AntiEntropyFrame.Applied(
                        name(), number(), context(), random.nextBoolean(), true, true, true, Durability.FAILED),
                () -> new AntiEntropyFrame.InventoryQuery(name(), random.nextLong()),
                () -> new AntiEntropyFrame.IdleSummary(
                        name(), name(), List.of(name(), name()), random.nextLong(), random.nextBoolean()),
                () -> new AntiEntropyFrame.Inventory(
                        name(),
                        random.nextBoolean() ? name() : null,
                        random.nextBoolean(),
                        random.nextInt(99),
                        listOf(() -> new AntiEntropyFrame.Inventory.Item(name(), context(), number())),
                        true,
                        random.nextLong()),
                () -> new AntiEntropyFrame.StateOffer(name()),
                () -> new ContextFrame.Compressed(
                        listOf(random::nextLong), new AntiEntropyFrame.Applied(name(), number(), context())),
                () -> new ContextFrame.SettledQuery(listOf(() -> new ContextFrame.Wanted(
                        name(), random.nextLong(), List.of(new ContextFrame.Prefix(number(), random.nextLong()))))),
                () -> new ContextFrame.SettledAnswer(
                        listOf(() -> new ContextFrame.Suffix(random.nextLong(), number(), settled()))),
                () -> new AntiEntropyFrame.RangeQuery(
                        name(), random.nextLong(), random.nextInt(99), random.nextBoolean(), listOf(this::span)),
                () -> new AntiEntropyFrame.StateOutline(
                        name(), random.nextLong(), random.nextInt(99), random.nextLong(), context(), cut()),
                () -> new AntiEntropyFrame.RangeSums(
                        name(),
                        random.nextLong(),
                        random.nextInt(99),
                        listOf(this::cut).stream().limit(32).toList()),
                () -> new AntiEntropyFrame.RangeEntries(
                        name(), random.nextLong(), random.nextInt(99), chunk().entries()),
                this::chunk,
                () -> new EpidemicFrame.Offer(listOf(this::told), random.nextBoolean(), random.nextBoolean()),
                () -> new EpidemicFrame.Answer(listOf(this::told), listOf(this::verdict), random.nextBoolean()),
                () -> new EpidemicFrame.Verdicts(listOf(this::verdict)),
                () -> new EpidemicFrame.TreeUpdate(
                        EpidemicFrame.TreeUpdate.Kind.values()[random.nextInt(4)],
                        listOf(() -> new EpidemicFrame.TreeUpdate.Position(origin(), number()))),
                () -> new CallSegment(number(), number(), number(), number(), listOf(this::callMessage)));
    }

    CallMessage callMessage() {
        CallName name = new CallName(random.nextBoolean(), name());
        int count = (int) number() & Integer.MAX_VALUE;
        int demand = random.nextInt(CallMessage.MAX_DEMAND + 1);
        CallMessage.Status[] statuses = CallMessage.Status.values();
        return switch (random.nextInt(13)) {
            case 0 -> new CallMessage.Offer(name, count);
            case 1 -> new CallMessage.Sync(number() | 1, random.nextBoolean(), number() | 1);
            case 2 -> new CallMessage.Synced(number() | 1, number());
            case 3 -> new CallMessage.Part(bytes(200));
            case 4 ->
                new CallMessage.Call(number(), name, number(), demand, count, HeaderedBytes.of(bytes(200), headers()));
            case 5 -> new CallMessage.Reply(number(), statuses[random.nextInt(statuses.length)], count, bytes(200));
            case 6 -> new CallMessage.More(number(), demand);
            case 7 -> new CallMessage.Grant(name, count);
            case 8 -> new CallMessage.Waiting(number(), random.nextBoolean());
            case 9 -> new CallMessage.Withdraw(number());
            case 10 -> new CallMessage.Poll(number(), number());
            case 11 -> new CallMessage.Resend(number());
            default -> new CallMessage.GrantEnd(name, random.nextBoolean());
        };
    }

    private AntiEntropyFrame.Span span() {
        return new AntiEntropyFrame.Span(random.nextInt(9999), random.nextInt(99));
    }

    private AntiEntropyFrame.Cut cut() {
        return new AntiEntropyFrame.Cut(bytes(9), listOf(() -> bytes(5)), bytes(8));
    }

    /** A frame of every type. */
    List<Frame> oneOfEach() {
        return kinds.stream().map(Supplier::get).toList();
    }

    /** A batch of a few frames of any types. */
    List<Frame> batch() {
        return Stream.generate(() -> kinds.get(random.nextInt(kinds.size())).get())
                .limit(1 + random.nextInt(4))
                .toList();
    }

    Hello hello() {
        int minVersion = 1 + random.nextInt(200);
        return new Hello(text(1, Hello.MAX_CLUSTER_LENGTH), minVersion, minVersion + random.nextInt(200), member());
    }

    Member member() {
        TreeMap<String, String> metadata = new TreeMap<>();
        int budget = Member.MAX_METADATA_CHARS;
        for (int i = smallCount(); i > 0 && budget > 80; i--) {
            String key = text(0, 40);
            String value = text(0, random.nextInt(20) == 0 ? budget - 40 : 40);
            budget -= metadata.containsKey(key) ? 0 : key.length() + value.length();
            metadata.putIfAbsent(key, value);
        }
        String name = text(1, Member.MAX_NAME_LENGTH);
        String zone = text(0, Member.MAX_ZONE_LENGTH);
        return new Member(origin(), name, new Address(text(1, 60), random.nextInt(65536)), zone, metadata);
    }

    private List<MemberRumor> rumors() {
        return listOf(() -> switch (random.nextInt(4)) {
            case 0 -> new MemberRumor.Alive(member(), number());
            case 1 ->
                new MemberRumor.Suspect(
                        origin(),
                        number(),
                        origin(),
                        MemberRumor.Evidence.values()[random.nextInt(MemberRumor.Evidence.values().length)]);
            case 2 -> new MemberRumor.Dead(origin(), number(), origin());
            default -> new MemberRumor.Left(origin(), number());
        });
    }

    private MembershipFrame.Part part() {
        return new MembershipFrame.Part(random.nextInt(256), random.nextInt(256), listOf(random::nextLong));
    }

    private DisseminationFrame.Publications publications() {
        List<Bytes> payloads = Stream.iterate(headers(), previous -> random.nextBoolean() ? headers() : Bytes.EMPTY)
                .map(headers -> HeaderedBytes.of(bytes(200), headers))
                .limit(1 + (long) random.nextInt(random.nextInt(30) == 0 ? 500 : 10))
                .toList();
        return new DisseminationFrame.Publications(origin(), name(), number(), payloads, way());
    }

    private Bytes headers() {
        Headers headers = Headers.EMPTY;
        for (int i = hasHeaders ? 1 + random.nextInt(3) : 0; i > 0; i--) {
            headers = headers.with(text(1, 20), text(0, 200));
        }
        return headers.toBytes();
    }

    private DisseminationFrame.StreamState streamState() {
        return new DisseminationFrame.StreamState(origin(), name(), number(), number(), number(), number(), way());
    }

    private PathMetrics way() {
        return new PathMetrics(random.nextInt(PathMetrics.MAX_HOPS + 1), random.nextInt(PathMetrics.MAX_MICROS + 1));
    }

    private Operation operation() {
        return new Operation(dot(), stamp(), bytes(30), optional(), listOf(this::dot));
    }

    private EpidemicFrame.Rumor told() {
        return new EpidemicFrame.Rumor(name(), operation(), random.nextInt(EpidemicFrame.MAX_COUNT + 1));
    }

    private EpidemicFrame.Verdict verdict() {
        return new EpidemicFrame.Verdict(
                new EpidemicFrame.Name(name(), dot()),
                random.nextBoolean(),
                random.nextInt(EpidemicFrame.MAX_COUNT + 1));
    }

    private AntiEntropyFrame.StateChunk chunk() {
        return new AntiEntropyFrame.StateChunk(
                name(),
                random.nextLong(),
                cursor(),
                cursor(),
                listOf(() -> new AntiEntropyFrame.Entry(bytes(30), dot(), stamp(), bytes(200))),
                context());
    }

    private AntiEntropyFrame.@Nullable Cursor cursor() {
        Bytes key = optional();
        return key == null ? null : new AntiEntropyFrame.Cursor(key, dot());
    }

    CausalContext context() {
        TreeMap<Origin, Long> runs = new TreeMap<>();
        TreeMap<Origin, List<DotRange>> ahead = new TreeMap<>();
        for (int i = smallCount(); i > 0; i--) {
            Origin origin = origin();
            long run = number() >>> 1;
            List<DotRange> ranges = ranges(origin, run);
            ahead.put(origin, ranges);
            if (run > 0 || ranges.isEmpty()) {
                runs.put(origin, Math.max(run, 1));
            }
        }
        return new CausalContext(
                new VersionVector(runs),
                ahead.values().stream().flatMap(List::stream).toList(),
                // Never left out: what a later version appends would stand behind it.
                new PrunedOrigins(1 + (number() >>> 1), random.nextLong(), List.copyOf(runs.keySet())));
    }

    private SettledDots settled() {
        List<Origin> origins = listOf(this::origin).stream().distinct().sorted().toList();
        SettledDots.Builder dots = new SettledDots.Builder(origins.size());
        for (Origin origin : origins) {
            long run = number() >>> 1;
            List<DotRange> ranges = ranges(origin, run);
            dots.add(origin, ranges.isEmpty() ? Math.max(run, 1) : run, ranges);
        }
        return dots.build();
    }

    private List<DotRange> ranges(Origin origin, long run) {
        List<DotRange> ranges = new ArrayList<>();
        long last = run;
        for (int i = smallCount(); i > 0; i--) {
            long from = last + 2 + (number() >>> 8);
            last = from + (number() >>> 8);
            ranges.add(new DotRange(origin, from, last));
        }
        return ranges;
    }

    private Dot dot() {
        return new Dot(origin(), number());
    }

    private HybridTimestamp stamp() {
        return new HybridTimestamp(number(), random.nextInt() & Integer.MAX_VALUE);
    }

    private Origin origin() {
        return new Origin(new MemberId(random.nextLong(), random.nextLong()), number());
    }

    private String name() {
        return text(1, DisseminationFrame.MAX_NAME_LENGTH);
    }

    private @Nullable Bytes optional() {
        return random.nextInt(3) == 0 ? null : bytes(60);
    }

    private Bytes bytes(int usual) {
        byte[] content = new byte[random.nextInt(random.nextInt(200) == 0 ? 70_000 : usual)];
        random.nextBytes(content);
        return Bytes.wrap(content);
    }

    /** Of any number of bits from 0 to 63. */
    private long number() {
        return random.nextLong() >>> (1 + random.nextInt(64) % 63);
    }

    private int smallCount() {
        return random.nextInt(random.nextInt(50) == 0 ? 40 : 5);
    }

    private <T> List<T> listOf(Supplier<T> element) {
        return Stream.generate(element).limit(smallCount()).toList();
    }

    private String text(int min, int max) {
        int wanted = min + random.nextInt(random.nextInt(10) == 0 ? max - min + 1 : Math.min(12, max - min + 1));
        StringBuilder text = new StringBuilder();
        while (text.length() < wanted) {
            String letter = LETTERS.get(random.nextInt(LETTERS.size()));
            text.append(text.length() + letter.length() <= max ? letter : "z");
        }
        return text.toString();
    }
}
