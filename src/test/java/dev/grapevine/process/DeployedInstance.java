package dev.grapevine.process;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A ready process of the {@link DeployedApplication}, and its HTTP interface. */
final class DeployedInstance {

    enum Disruption {
        NONE,
        TERMINATED,
        KILLED,
        PAUSED
    }

    final MemberProcess process;
    final Path directory;
    final String url;

    /** The size of the cluster in its own view when it became ready. */
    final int membersWhenReady;

    /** The last thing that the deployment did to it. */
    volatile Disruption disruption = Disruption.NONE;

    /** Outlasts a later disruption, because every audit checks the earlier operations again. */
    volatile boolean wasPaused;

    private final HttpClient client;

    /** Waits until the process is ready. */
    DeployedInstance(MemberProcess process, Path directory, HttpClient client) {
        String[] ready =
                process.awaitNews(Deployment.TIMEOUT, StoredMember.READY, 0).split(" ");
        this.process = process;
        this.directory = directory;
        this.client = client;
        this.url = "http://127.0.0.1:" + ready[0];
        this.membersWhenReady = Integer.parseInt(ready[1]);
    }

    CompletableFuture<HttpResponse<String>> post(String path) {
        return call("POST", path, Deployment.TIMEOUT.multipliedBy(2)); // outlasts a pause
    }

    String get(String path) {
        HttpResponse<String> response = call("GET", path, Deployment.TIMEOUT).join();
        if (response.statusCode() != 200) {
            throw new AssertionError("GET " + path + " failed at " + this + ": " + response.body());
        }
        return response.body();
    }

    private CompletableFuture<HttpResponse<String>> call(String method, String path, Duration timeout) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(timeout)
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }

    @Override
    public String toString() {
        return process.name;
    }
}
