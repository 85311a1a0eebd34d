package dev.grapevine.spring.session;

import dev.grapevine.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A client of {@link LoginApplication} that keeps one cookie, and sends each request to the next instance. */
@NullMarked
public final class RoundRobinBrowser {

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final List<Integer> ports;
    private String cookie = "";
    private int requests;

    /** The list may change between requests. */
    public RoundRobinBrowser(List<Integer> ports) {
        this.ports = ports;
    }

    String cookie() {
        return cookie;
    }

    RoundRobinBrowser copy(List<Integer> targets) {
        RoundRobinBrowser copy = new RoundRobinBrowser(targets);
        copy.cookie = cookie;
        return copy;
    }

    public HttpResponse<String> get(String path) {
        return getAsync(path).join();
    }

    CompletableFuture<HttpResponse<String>> getAsync(String path) {
        return send(path, HttpRequest.newBuilder());
    }

    public HttpResponse<String> post(String path, String form) {
        return send(
                        path,
                        HttpRequest.newBuilder()
                                .header("Content-Type", "application/x-www-form-urlencoded")
                                .POST(HttpRequest.BodyPublishers.ofString(form)))
                .join();
    }

    /** Fetches a CSRF token from one instance, and posts it to the next. */
    public HttpResponse<String> submit(String path, String form) {
        return post(path, form + "&_csrf=" + get("/csrf").body());
    }

    public HttpResponse<String> login() {
        return submit("/login", "username=ann&password=secret");
    }

    /** Returns the user and the cart, or the status of a refusal. */
    public String me() {
        HttpResponse<String> response = get("/me");
        return response.statusCode() == 200 ? response.body() : Integer.toString(response.statusCode());
    }

    /** Opens a WebSocket, and returns the status with which the server closes it. */
    CompletableFuture<Integer> connect(int port, String path) {
        CompletableFuture<Integer> closed = new CompletableFuture<>();
        HTTP.newWebSocketBuilder()
                .header("Cookie", cookie)
                .buildAsync(URI.create("ws://127.0.0.1:" + port + path), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
                        closed.complete(status);
                        return closed;
                    }
                })
                .join();
        return closed;
    }

    /** A response of server-sent events. {@code end} fails if the connection breaks. */
    record EventStream(List<String> lines, CompletableFuture<Void> end) {

        void await(String line) {
            Await.until(line, () -> lines.contains(line));
        }

        String lastId() {
            return lines.stream()
                    .filter(line -> line.startsWith("id:"))
                    .reduce("id:", (earlier, later) -> later)
                    .substring("id:".length());
        }
    }

    /** Returns a stream that has sent its first event. */
    EventStream open(String path, String lastId) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder().header("Accept", "text/event-stream").header("Last-Event-ID", lastId);
        Stream<String> body = send(path, request, HttpResponse.BodyHandlers.ofLines())
                .join()
                .body()
                .map(line -> line.replaceFirst("^(\\w+:) ", "$1")); // a browser drops this optional space
        List<String> lines = new CopyOnWriteArrayList<>();
        EventStream stream = new EventStream(
                lines, CompletableFuture.runAsync(() -> body.forEach(lines::add), task -> new Thread(task).start()));
        stream.await("");
        return stream;
    }

    private CompletableFuture<HttpResponse<String>> send(String path, HttpRequest.Builder request) {
        request.header("Accept", path.startsWith("/actuator") ? "application/json" : "text/html");
        return send(path, request, HttpResponse.BodyHandlers.ofString());
    }

    private <T> CompletableFuture<HttpResponse<T>> send(
            String path, HttpRequest.Builder request, HttpResponse.BodyHandler<T> body) {
        request.uri(URI.create("http://127.0.0.1:" + ports.get(requests++ % ports.size()) + path))
                .timeout(Duration.ofSeconds(60));
        if (!cookie.isEmpty()) {
            request.header("Cookie", cookie);
        }
        return HTTP.sendAsync(request.build(), body).thenApply(response -> {
            for (String header : response.headers().allValues("Set-Cookie")) {
                cookie = header.contains("Max-Age=0") ? "" : header.substring(0, header.indexOf(';'));
            }
            return response;
        });
    }
}
