package dev.grapevine.spring.console;

import static org.springframework.security.config.Customizer.withDefaults;

import dev.grapevine.spring.handler.GrapevineScheduled;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.http.codec.CodecCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.http.codec.json.JacksonJsonEncoder;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.converter.json.JacksonJsonHttpMessageConverter;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.annotation.web.reactive.EnableWebFluxSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.web.cors.CorsConfiguration;
import org.springframework.web.cors.reactive.CorsWebFilter;
import org.springframework.web.filter.CorsFilter;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** An application with a failing task, and optionally Spring Security or CORS for all origins, for WebFlux or MVC. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class ConsoleApplication {

    @GrapevineScheduled(name = "billing", fixedRate = "36500d")
    void bill() {
        throw new IllegalStateException("no such table");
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
    @ConditionalOnProperty("cors")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    CorsWebFilter reactiveCors() {
        return new CorsWebFilter(exchange -> new CorsConfiguration().applyPermitDefaultValues());
    }

    @Bean
    @ConditionalOnProperty("cors")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    CorsFilter servletCors() {
        return new CorsFilter(request -> new CorsConfiguration().applyPermitDefaultValues());
    }

    @Bean
    @ConditionalOnProperty("own-json")
    JacksonJsonHttpMessageConverter servletJson() {
        return new JacksonJsonHttpMessageConverter();
    }

    @Bean
    @ConditionalOnProperty("only-json")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    WebMvcConfigurer onlyJson() {
        return new WebMvcConfigurer() {
            @Override
            @SuppressWarnings("removal") // applications still use it
            public void configureMessageConverters(List<HttpMessageConverter<?>> converters) {
                converters.add(new JacksonJsonHttpMessageConverter());
            }
        };
    }

    @Bean
    @ConditionalOnProperty("own-json")
    CodecCustomizer reactiveJson() {
        return codecs -> codecs.customCodecs().register(new JacksonJsonEncoder());
    }

    private static UserDetails user(String name, String role) {
        return User.withUsername(name).password("{noop}secret").roles(role).build();
    }

    @EnableWebFluxSecurity
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnProperty("secured")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {

        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity http) {
            return http.authorizeExchange(paths -> paths.anyExchange().authenticated())
                    .httpBasic(withDefaults())
                    .build();
        }

        @Bean
        MapReactiveUserDetailsService users() {
            return new MapReactiveUserDetailsService(user("ann", "ADMIN"), user("bob", "USER"));
        }
    }

    @EnableWebSecurity
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnProperty("secured")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Mvc {

        @Bean
        SecurityFilterChain security(HttpSecurity http) {
            return http.authorizeHttpRequests(paths -> paths.requestMatchers("/error")
                            .permitAll()
                            .anyRequest()
                            .authenticated())
                    .httpBasic(withDefaults())
                    .build();
        }

        @Bean
        InMemoryUserDetailsManager users() {
            return new InMemoryUserDetailsManager(user("ann", "ADMIN"), user("bob", "USER"));
        }
    }
}
