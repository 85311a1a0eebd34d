package dev.grapevine.samples.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.reactive.function.client.WebClient;
import tools.jackson.databind.json.JsonMapper;

/** Three instances as processes, over HTTP. */
class LeaderTest {

    /** A process takes a minute to start where many others compile. */
    private static final Duration SOON = Duration.ofSeconds(120);

    private final WebClient client = WebClient.create();

    @Test
    void anIsolatedLeaderKnowsNoLeaderAndAnotherInstanceTakesOver(@TempDir Path data) throws Exception {
        try (Cluster cluster = new Cluster(data)) {
            await().atMost(SOON).until(() -> cluster.answers(0) && cluster.answers(1) && cluster.answers(2));
            List<LiveInstance> all =
                    IntStream.range(0, Cluster.SIZE).mapToObj(cluster::instance).toList();
            LiveInstance first = awaitLeaderAmong(all);
            List<LiveInstance> others =
                    all.stream().filter(each -> !each.equals(first)).toList();

            link(first, true);
            awaitLeaderAmong(others);
            await().atMost(SOON).untilAsserted(() -> assertThat(leaderAt(first)).isEmpty());

            link(first, false);
            awaitLeaderAmong(all);
        }
    }

    /** Waits until the instances all name the same one of themselves. */
    private LiveInstance awaitLeaderAmong(List<LiveInstance> instances) {
        List<String> names = instances.stream().map(LiveInstance::name).toList();
        Set<String> named = await().atMost(SOON)
                .until(
                        () -> instances.stream().map(this::leaderAt).collect(Collectors.toSet()),
                        leaders -> leaders.size() == 1 && names.containsAll(leaders));
        return instances.get(names.indexOf(named.iterator().next()));
    }

    /** Returns the name that a new page would be sent. */
    private String leaderAt(LiveInstance instance) {
        return client.get()
                .uri(instance.url() + "api/events")
                .retrieve()
                .bodyToFlux(new ParameterizedTypeReference<ServerSentEvent<String>>() {})
                .filter(event -> "leader".equals(event.event()))
                .map(event -> JsonMapper.shared().readValue(event.data(), Leader.View.class))
                .blockFirst(SOON)
                .name();
    }

    private void link(LiveInstance instance, boolean cut) {
        client.put()
                .uri(instance.url() + "api/link")
                .bodyValue(new LiveController.LinkRequest(cut))
                .retrieve()
                .toBodilessEntity()
                .block(SOON);
    }
}
