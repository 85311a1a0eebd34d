package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.security.config.Customizer.withDefaults;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.session.HttpSessionEventPublisher;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.IndexResolver;
import org.springframework.session.Session;
import org.springframework.session.web.http.CookieHttpSessionIdResolver;
import org.springframework.session.web.http.HttpSessionIdResolver;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.DeferredResult;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Servlet code that works on Spring Session with Redis, on two instances. The second has its own id resolver. */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServletSessionsTomcatTest {

    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    @RestController
    @EnableWebSecurity
    @EnableAutoConfiguration
    @Configuration(proxyBeanMethods = false)
    static class Shop {

        final CompletableFuture<DeferredResult<String>> poll = new CompletableFuture<>();

        @Bean
        SecurityFilterChain security(HttpSecurity http, SessionRegistry registry) {
            return http.csrf(csrf -> csrf.disable())
                    .formLogin(withDefaults())
                    .sessionManagement(sessions -> sessions.maximumSessions(1)
                            .maxSessionsPreventsLogin(true)
                            .sessionRegistry(registry))
                    .build();
        }

        @Bean
        SessionRegistryImpl registry() {
            return new SessionRegistryImpl();
        }

        @Bean
        HttpSessionEventPublisher events() {
            return new HttpSessionEventPublisher();
        }

        @Bean
        UserDetailsService users() {
            return name -> User.withUsername(name).password("{noop}secret").build();
        }

        @Bean
        IndexResolver<Session> tenants() {
            return session -> session.getAttribute("tenant") == null
                    ? Map.of()
                    : Map.of(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "acme/user");
        }

        @Bean
        @ConditionalOnProperty("own-resolver")
        HttpSessionIdResolver resolver() {
            return new CookieHttpSessionIdResolver();
        }

        @GetMapping("/me")
        String me(HttpServletRequest request) {
            return String.valueOf(request.getRemoteUser());
        }

        @GetMapping("/enter")
        void enter(HttpSession session, boolean tenant) {
            session.setAttribute(tenant ? "tenant" : "guest", true);
        }

        @GetMapping("/poll")
        DeferredResult<String> poll(HttpSession session) {
            DeferredResult<String> result = new DeferredResult<>();
            poll.complete(result);
            return result;
        }
    }

    @BeforeAll
    void startTwo() {
        while (instances.size() < 2) {
            ConfigurableApplicationContext instance = new SpringApplicationBuilder(Shop.class)
                    .web(WebApplicationType.SERVLET)
                    .properties(
                            "grapevine.sessions.enabled=true",
                            "grapevine.cluster=servlet-sessions",
                            "grapevine.bind=127.0.0.1:0",
                            "grapevine.seeds="
                                    + (instances.isEmpty()
                                            ? ""
                                            : instances
                                                    .get(0)
                                                    .getBean(Grapevine.class)
                                                    .self()
                                                    .address()),
                            "own-resolver=" + !instances.isEmpty(),
                            "server.address=127.0.0.1",
                            "server.port=0")
                    .run();
            instance.getBean(Grapevine.class).ready().block(Await.PATIENCE);
            instances.add(instance);
            ports.add(instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
        }
    }

    @AfterAll
    void stop() {
        instances.forEach(ConfigurableApplicationContext::close);
    }

    private static String login(RoundRobinBrowser browser, String user) {
        String target = browser.post("/login", "username=" + user + "&password=secret")
                .headers()
                .firstValue("Location")
                .orElseThrow();
        return target.substring(target.lastIndexOf('/'));
    }

    @Test
    void aLogoutOnAnotherInstanceFreesThePlaceInSpringSecuritysRegistry() {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        RoundRobinBrowser other = new RoundRobinBrowser(ports.subList(0, 1));
        SessionRegistry registry = instances.get(0).getBean(SessionRegistry.class);
        assertThat(login(browser, "ann")).isEqualTo("/");
        assertThat(login(other, "ann")).isEqualTo("/login?error");

        browser.post("/logout", "");

        Await.until("the event", () -> registry.getAllPrincipals().stream()
                .noneMatch(user -> ((User) user).getUsername().equals("ann")));
        assertThat(login(other, "ann")).isEqualTo("/");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aLongPollThatEndsAfterALoginLeavesTheCookieAlone(int instance) {
        RoundRobinBrowser browser = new RoundRobinBrowser(List.of(ports.get(instance)));
        browser.get("/enter?tenant=false");
        CompletableFuture<HttpResponse<String>> response = browser.getAsync("/poll");
        CompletableFuture<DeferredResult<String>> poll = instances.get(instance).getBean(Shop.class).poll;
        assertThat(poll).succeedsWithin(Await.PATIENCE);
        login(browser, "user" + instance);

        poll.join().setResult("news");

        assertThat(response.join().body()).isEqualTo("news");
        assertThat(browser.me()).isEqualTo("user" + instance);
    }

    @Test
    void theRepositoryWorksOnANonBlockingThread() {
        ServletRepository repository = instances.get(0).getBean(ServletRepository.class);
        Session session = repository.createSession();
        session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "eve");

        List<Object> results = Mono.<List<Object>>fromSupplier(() -> {
                    repository.save(session);
                    String found = repository.findById(session.getId()).getId();
                    repository.deleteById(found);
                    return List.of(found, repository.findByPrincipalName("eve"));
                })
                .subscribeOn(Schedulers.parallel())
                .block(Await.PATIENCE);

        assertThat(results).containsExactly(session.getId(), Map.of());
    }

    @Test
    void anIndexResolverBeanNamesThePrincipal() {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        browser.get("/enter?tenant=true");
        login(browser, "olga");

        assertThat(instances.get(0).getBean(ServletRepository.class).findByPrincipalName("acme/user"))
                .hasSize(1);
    }
}
