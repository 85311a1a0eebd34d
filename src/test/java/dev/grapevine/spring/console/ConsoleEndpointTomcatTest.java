package dev.grapevine.spring.console;

import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;

@NullMarked
class ConsoleEndpointTomcatTest extends ConsoleEndpointTest {

    @Override
    WebApplicationType type() {
        return WebApplicationType.SERVLET;
    }
}
