package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.ServletException;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

@NullMarked
class ServletUnavailableFilterTest {

    @Test
    void the503KeepsOnlyTheCorsHeadersOfTheFailedResponse() throws IOException, ServletException {
        MockHttpServletResponse response = new MockHttpServletResponse();

        new ServletUnavailableFilter().doFilter(new MockHttpServletRequest(), response, (request, same) -> {
            response.addHeader("Access-Control-Allow-Origin", "https://shop.example");
            response.addHeader("Vary", "Origin");
            response.addHeader("Vary", "Accept");
            response.addHeader("Location", "/orders/1");
            response.addHeader("Set-Cookie", "SESSION=unsaved");
            throw new SessionUnavailableException("No other instance has answered");
        });

        assertThat(response.getStatus()).isEqualTo(503);
        assertThat(response.getHeaderNames())
                .containsExactlyInAnyOrder("Access-Control-Allow-Origin", "Vary", "Retry-After", "Content-Type");
        assertThat(response.getHeaders("Vary")).containsExactly("Origin", "Accept");
    }
}
