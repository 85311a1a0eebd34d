package dev.grapevine.samples.live;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Creates example flags on the first run only, so that they replace neither stored values nor removals. */
final class ExampleFlags {

    private final boolean isFirstRun;

    /** Must be called before the instances start, because they create the directory. */
    ExampleFlags(Path data) {
        this.isFirstRun = Files.notExists(data);
    }

    /** Writes the flags through the HTTP API of the instance at this URL. */
    void addTo(String url) throws IOException, InterruptedException {
        if (!isFirstRun) {
            return;
        }
        HttpClient http = HttpClient.newHttpClient();
        for (String flag : List.of("beta-search", "dark-mode", "new-checkout")) {
            HttpRequest put = HttpRequest.newBuilder(URI.create(url + "api/flags/" + flag))
                    .header("Content-Type", "application/json")
                    .PUT(HttpRequest.BodyPublishers.ofString("{\"enabled\":false}"))
                    .build();
            http.send(put, HttpResponse.BodyHandlers.discarding());
        }
    }
}
