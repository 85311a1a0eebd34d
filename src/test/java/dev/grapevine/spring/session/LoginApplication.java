package dev.grapevine.spring.session;

import static org.springframework.security.config.Customizer.withDefaults;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.security.Principal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.annotation.web.reactive.EnableWebFluxSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.InMemoryClientRegistrationRepository;
import org.springframework.security.oauth2.client.registration.InMemoryReactiveClientRegistrationRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.handler.SimpleUrlHandlerMapping;
import org.springframework.web.reactive.socket.WebSocketHandler;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An application with Spring Security's form login, OAuth2 login and CSRF protection, for WebFlux or MVC. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
public class LoginApplication {

    /** An attribute of the application's own. */
    record Cart(List<String> items) implements Serializable {}

    /** Holds a request to {@code /slow} after it has loaded its session. */
    record Latch(CompletableFuture<Boolean> entered, CompletableFuture<Boolean> released) {}

    @Bean
    Latch latch() {
        return new Latch(new CompletableFuture<>(), new CompletableFuture<>());
    }

    /** Hashing would dominate the time of a login. */
    @Bean
    PasswordEncoder passwords() {
        return new PasswordEncoder() {
            @Override
            public String encode(@Nullable CharSequence password) {
                return String.valueOf(password);
            }

            @Override
            public boolean matches(@Nullable CharSequence password, @Nullable String encoded) {
                return encode(password).equals(encoded);
            }
        };
    }

    private static UserDetails ann() {
        return User.withUsername("ann").password("secret").roles("USER").build();
    }

    @Bean
    ClientRegistration provider(@Value("${provider:http://127.0.0.1:1}") String uri) {
        return ClientRegistration.withRegistrationId("mock")
                .clientId("client")
                .clientSecret("secret")
                .authorizationGrantType(AuthorizationGrantType.AUTHORIZATION_CODE)
                .redirectUri("http://127.0.0.1/login/oauth2/code/mock")
                .scope("openid", "profile")
                .issuerUri(uri)
                .authorizationUri(uri + "/authorize")
                .tokenUri(uri + "/token")
                .jwkSetUri(uri + "/keys")
                .userInfoUri(uri + "/user")
                .userNameAttributeName("sub")
                .build();
    }

    private static String describe(Principal user, @Nullable Cart cart) {
        return user.getName() + (cart == null ? List.of() : cart.items());
    }

    /** Browser streams for either stack. Only {@code /news} is open to all. */
    @RestController
    static class Streams {

        private final BrowserStreams streams;
        private final BrowserStream<String> news;
        private final BrowserStream<?> flags;

        Streams(BrowserStreams streams, Grapevine node) {
            this.streams = streams;
            this.news = streams.of(node.topic("news", Codecs.utf8()));
            this.flags = streams.of(node.map("flags", Codecs.utf8()));
        }

        @GetMapping("/news")
        Flux<ServerSentEvent<String>> news(
                @RequestHeader(name = "Last-Event-ID", required = false) @Nullable String id) {
            return news.events(id);
        }

        @GetMapping("/texts")
        Flux<String> texts() {
            return news.resume(null).map(event -> event.kind().name());
        }

        @GetMapping("/flags")
        Flux<ServerSentEvent<?>> flags() {
            return streams.merge(flags.named("flags")).events((String) null);
        }
    }

    @RestController
    @EnableWebFluxSecurity
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {

        private final Latch latch;

        WebFlux(Latch latch) {
            this.latch = latch;
        }

        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity http) {
            return http.authorizeExchange(paths -> paths.pathMatchers("/csrf", "/news", "/actuator/**")
                            .permitAll()
                            .anyExchange()
                            .authenticated())
                    .formLogin(withDefaults())
                    .oauth2Login(withDefaults())
                    .build();
        }

        @Bean
        HandlerMapping newsSocket(BrowserStreams streams, Grapevine node) {
            BrowserStream<String> news = streams.of(node.topic("news", Codecs.utf8()));
            WebSocketHandler handler =
                    socket -> socket.send(news.resume(null).map(event -> socket.textMessage(event.toString())));
            return new SimpleUrlHandlerMapping(Map.of("/socket", handler), -1);
        }

        /** Closing one instance must not stop the event loops of the others in its JVM. */
        @Bean
        ReactorResourceFactory eventLoops() {
            ReactorResourceFactory resources = new ReactorResourceFactory();
            resources.setUseGlobalResources(false);
            resources.setShutdownQuietPeriod(Duration.ZERO);
            return resources;
        }

        @Bean
        MapReactiveUserDetailsService users() {
            return new MapReactiveUserDetailsService(ann());
        }

        @Bean
        InMemoryReactiveClientRegistrationRepository providers(ClientRegistration provider) {
            return new InMemoryReactiveClientRegistrationRepository(provider);
        }

        @GetMapping("/csrf")
        Mono<String> csrf(ServerWebExchange exchange) {
            Mono<org.springframework.security.web.server.csrf.CsrfToken> token = exchange.getRequiredAttribute(
                    org.springframework.security.web.server.csrf.CsrfToken.class.getName());
            return token.map(value -> value.getToken());
        }

        @GetMapping("/me")
        String me(Principal user, WebSession session) {
            return describe(user, session.getAttribute("cart"));
        }

        @PostMapping("/cart/{item}")
        void add(@PathVariable String item, WebSession session) {
            Map<String, Object> attributes = session.getAttributes();
            ((Cart) attributes.computeIfAbsent("cart", name -> new Cart(new ArrayList<>())))
                    .items()
                    .add(item);
        }

        @GetMapping("/fill/{bytes}")
        String fill(@PathVariable int bytes, WebSession session) {
            session.getAttributes().put("filler", new byte[bytes]);
            return "filled";
        }

        @GetMapping("/slow")
        Mono<Void> slow(WebSession session) {
            latch.entered().complete(true);
            return Mono.fromFuture(latch.released())
                    .doOnNext(released -> session.getAttributes().put("slow", 1))
                    .then();
        }
    }

    @RestController
    @EnableWebSecurity
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Mvc {

        private final Latch latch;

        Mvc(Latch latch) {
            this.latch = latch;
        }

        @Bean
        SecurityFilterChain security(HttpSecurity http) {
            return http.authorizeHttpRequests(paths -> paths.requestMatchers("/csrf", "/news", "/actuator/**", "/error")
                            .permitAll()
                            .anyRequest()
                            .authenticated())
                    .formLogin(withDefaults())
                    .oauth2Login(withDefaults())
                    .build();
        }

        @Bean
        InMemoryUserDetailsManager users() {
            return new InMemoryUserDetailsManager(ann());
        }

        @Bean
        InMemoryClientRegistrationRepository providers(ClientRegistration provider) {
            return new InMemoryClientRegistrationRepository(provider);
        }

        @GetMapping("/csrf")
        String csrf(CsrfToken token) {
            return token.getToken();
        }

        @GetMapping("/me")
        String me(Principal user, HttpSession session) {
            return describe(user, (Cart) session.getAttribute("cart"));
        }

        @PostMapping("/cart/{item}")
        void add(@PathVariable String item, HttpSession session) {
            Cart cart = Objects.requireNonNullElse((Cart) session.getAttribute("cart"), new Cart(new ArrayList<>()));
            cart.items().add(item);
            session.setAttribute("cart", cart);
        }

        @GetMapping("/fill/{bytes}")
        String fill(@PathVariable int bytes, HttpSession session) {
            session.setAttribute("filler", new byte[bytes]);
            return "filled";
        }

        @GetMapping("/slow")
        void slow(HttpSession session) {
            latch.entered().complete(true);
            latch.released().join();
            session.setAttribute("slow", 1);
        }
    }
}
