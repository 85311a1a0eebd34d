package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.ReplicatedMap;
import org.jspecify.annotations.NullMarked;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code ReplicatedMap.watch()} of an empty map: first the marker, then each change. */
@NullMarked
@Test
public class MapWatchTckTest extends NodeTck<MapEvent<String, String>> {

    @Override
    public Publisher<MapEvent<String, String>> createPublisher(long elements) {
        Grapevine node = node();
        node.ready().block(PATIENCE); // before that, Reactor's own operators hold the subscription
        ReplicatedMap<String, String> map = node.map("m", Codecs.utf8());
        return fed(
                map.watch(),
                elements,
                n -> map.put("k", "v" + n).onErrorComplete().subscribe(),
                () -> node.stop().subscribe());
    }
}
