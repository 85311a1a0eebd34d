package dev.grapevine.spring.web;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.core.io.ClassPathResource;
import org.springframework.http.CacheControl;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Controller;
import org.springframework.util.DigestUtils;
import org.springframework.web.bind.annotation.GetMapping;

/** Serves the browser client. Unlike a static resource, a controller needs no configuration in either WebFlux or Spring MVC. */
@Controller
class ClientModuleController {

    private static final ClassPathResource MODULE =
            new ClassPathResource("META-INF/grapevine/client.js", ClientModuleController.class.getClassLoader());

    private final byte[] content;
    private final String etag;

    ClientModuleController() throws IOException {
        this.content = MODULE.getContentAsByteArray();
        // A reproducible jar has fixed file times, so only the content shows an upgrade.
        // Tomcat does not compress a response with a strong tag.
        this.etag = "W/\"" + DigestUtils.md5DigestAsHex(content) + '"';
    }

    @GetMapping("/grapevine/client.js")
    ResponseEntity<byte[]> module() {
        return ResponseEntity.ok()
                .contentType(new MediaType("text", "javascript", StandardCharsets.UTF_8))
                .cacheControl(CacheControl.noCache())
                .eTag(etag)
                .body(content);
    }

    /** Includes the module in a native image. */
    static final class Hints implements RuntimeHintsRegistrar {
        @Override
        public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
            hints.resources().registerResource(MODULE);
        }
    }
}
