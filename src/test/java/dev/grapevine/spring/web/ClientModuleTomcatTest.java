package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.ClientModuleTest.assertServed;
import static dev.grapevine.spring.web.ClientModuleTest.start;

import dev.grapevine.spring.web.ClientModuleTest.App;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;

@Timeout(120)
class ClientModuleTomcatTest {

    @Test
    void springMvcServesTheModuleBelowItsContextPath() throws Exception {
        try (var app = start(App.class, WebApplicationType.SERVLET, "server.servlet.context-path=/shop")) {
            assertServed(app, "/shop/grapevine/client.js");
        }
    }
}
