package dev.grapevine.spring;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

/** The same comparison under Spring MVC, with its own kinds of asynchronous results. */
@NullMarked
class UnusedDependencyTomcatTest extends UnusedDependencyTest {

    @Override
    SpringApplicationBuilder application() {
        return super.application().sources(ServletResults.class).web(WebApplicationType.SERVLET);
    }

    @Override
    Map<String, Integer> statuses() {
        Map<String, Integer> statuses = super.statuses();
        statuses.putAll(Map.of("/callable", 200, "/emitter", 200, "/download", 200));
        return statuses;
    }

    @RestController
    static class ServletResults {

        @GetMapping("/callable")
        Callable<String> callable() {
            return () -> "called";
        }

        @GetMapping("/emitter")
        Object emitter() throws IOException {
            SseEmitter emitter = new SseEmitter();
            emitter.send("sent");
            emitter.complete();
            return emitter;
        }

        @GetMapping("/download")
        StreamingResponseBody download() {
            return body -> body.write('a');
        }
    }
}
