package dev.grapevine.swarm;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.spring.web.KeyedBrowserStream;
import dev.grapevine.spring.web.MapEntry;
import dev.grapevine.spring.web.MergedStream;
import dev.grapevine.spring.web.WallClock;
import dev.grapevine.topic.Topic;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** The browser streams of one instance. A channel is a topic, or a topic and a key. Each message ends with its channel. */
@NullMarked
final class Site {

    /** This topic is not declared at startup. */
    static final String ROOM = "room";

    static final String FLAGS = "flags";
    static final List<String> CHANNELS = List.of("news/sport", "news/arts", "notices/ann", "notices/bob", ROOM);

    private static final long EPOCH = 1_800_000_000_000L;

    final Instance instance;
    final ReplicatedMap<String, String> flags;

    /** When its streams had their history. */
    long readyAt = Instance.NEVER;

    private final BrowserStreams streams;
    private final BrowserStream<String> news;
    private final KeyedBrowserStream<String> notices;

    Site(Instance instance, GrapevineStreamsProperties settings, long clockError, Timeline timeline) {
        this.instance = instance;
        flags = instance.node.map(FLAGS, Codecs.utf8());
        // The streams meet the errors of the host's clock that the node corrects, besides their own.
        LongSupplier offset =
                () -> EPOCH + clockError - instance.node.clockCorrection().toMillis();
        streams =
                new BrowserStreams(instance.node, settings, new WallClock(instance.scheduler, offset, () -> {}), null);
        news = streams.of(topic("news"));
        notices = streams.keyed(topic("notices"), notice -> notice.substring(notice.lastIndexOf(' ') + 1));
        streams.start();
        streams.ready().subscribe(null, null, () -> readyAt = timeline.now());
    }

    Topic<String> topic(String channel) {
        return instance.node.topic(channel.replaceAll("/.*", ""), Codecs.utf8());
    }

    /** Opens one connection for some channels. */
    Flux<MergedStream.Event> connect(List<String> channels, @Nullable String cursor) {
        if (channels.size() == 1) {
            return stream(channels.get(0))
                    .resume(cursor)
                    .map(event ->
                            new MergedStream.Event(name(channels.get(0)), event.kind(), event.cursor(), event.value()));
        }
        return streams.merge(channels.stream()
                        .map(channel -> stream(channel).named(name(channel)))
                        .toArray(BrowserStream<?>[]::new))
                .resume(cursor);
    }

    static String name(String channel) {
        return channel.replace('/', '-');
    }

    static boolean isShown(MapEntry<String, String> flag) {
        return flag.value() != null && !flag.value().startsWith("hidden");
    }

    private BrowserStream<?> stream(String channel) {
        return switch (channel) {
            case FLAGS -> streams.of(flags).filter(Site::isShown);
            case ROOM -> streams.of(topic(ROOM));
            default ->
                channel.startsWith("news") ? news.filter(item -> item.endsWith(channel)) : notices.select(channel);
        };
    }
}
