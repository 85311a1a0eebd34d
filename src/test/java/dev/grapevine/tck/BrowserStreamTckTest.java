package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.spring.web.StreamEvent;
import dev.grapevine.topic.Topic;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** {@code BrowserStream.resume}, whose first element is a heartbeat. */
@Test
public class BrowserStreamTckTest extends NodeTck<StreamEvent<String>> {
    @Override
    public Publisher<StreamEvent<String>> createPublisher(long elements) {
        Grapevine node = node();
        Topic<String> topic = node.topic("t", Codecs.utf8());
        BrowserStreams streams =
                new BrowserStreams(node, GrapevineStreamsProperties.defaults(), Schedulers.parallel(), null);
        BrowserStream<String> stream = streams.of(topic).withRecent(Integer.MAX_VALUE);
        streams.start();
        topic.publishAll(Flux.range(0, (int) Math.min(elements, 1000)).map(i -> "v" + i))
                .onErrorComplete()
                .subscribe();
        return stream.resume(null).take(elements);
    }

    @Override
    public long maxElementsFromPublisher() {
        return 1000;
    }
}
