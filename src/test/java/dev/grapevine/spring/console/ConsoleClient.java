package dev.grapevine.spring.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A running {@link ConsoleApplication}, and a client of its console that keeps cookies. */
@NullMarked
final class ConsoleClient implements AutoCloseable {

    static final String PREFIX = "management.endpoint.grapevineconsole.";
    static final String READ_ONLY = PREFIX + "access=read-only";
    static final String UNRESTRICTED = PREFIX + "access=unrestricted";

    final ConfigurableApplicationContext context;
    final Grapevine node;
    String portProperty = "local.management.port";
    String path = "/actuator/grapevineconsole";

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .cookieHandler(new CookieManager())
            .build();

    ConsoleClient(WebApplicationType type, String... properties) {
        context = new SpringApplicationBuilder(ConsoleApplication.class)
                .web(type)
                .properties(
                        "spring.application.name=shop",
                        "grapevine.bind=127.0.0.1:0",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=*")
                .run(Stream.of(properties).map(property -> "--" + property).toArray(String[]::new));
        node = context.getBean(Grapevine.class);
    }

    private String origin() {
        var environment = context.getEnvironment();
        return "http://127.0.0.1:"
                + environment.getProperty(portProperty, environment.getRequiredProperty("local.server.port"));
    }

    HttpResponse<String> get(String suffix, String... headers) {
        return send(request(suffix, headers).build());
    }

    JsonNode json(String suffix, String... headers) {
        HttpResponse<String> response = get(suffix, headers);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(response.body());
    }

    /** Returns the status and the body. */
    String post(String action, String body, String... headers) {
        HttpRequest.Builder request = request("/" + action, headers).POST(HttpRequest.BodyPublishers.ofString(body));
        if (body.startsWith("{")
                && request.build().headers().firstValue("Content-Type").isEmpty()) {
            request.header("Content-Type", "application/json");
        }
        HttpResponse<String> response = send(request.build());
        return response.statusCode() + " " + response.body();
    }

    /** Returns the status and the body. */
    String delete(String suffix) {
        HttpResponse<String> response = send(request(suffix).DELETE().build());
        return response.statusCode() + " " + response.body();
    }

    private HttpRequest.Builder request(String suffix, String... headers) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(origin() + path + suffix)).timeout(Await.PATIENCE.multipliedBy(4));
        return headers.length == 0 ? request : request.headers(headers);
    }

    private HttpResponse<String> send(HttpRequest request) {
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }

    @Override
    public void close() {
        context.close();
    }
}
