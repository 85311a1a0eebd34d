package dev.grapevine.samples.shop;

import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.authentication.HttpStatusServerEntryPoint;
import org.springframework.security.web.server.authentication.ServerAuthenticationEntryPointFailureHandler;
import org.springframework.security.web.server.authentication.logout.HttpStatusReturningServerLogoutSuccessHandler;
import org.springframework.security.web.server.authentication.logout.WebSessionServerLogoutHandler;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;
import reactor.core.publisher.Mono;

/** A form login that answers the page's scripts with a status instead of a redirect. The rest of the demo is open. */
@NullMarked
@Configuration(proxyBeanMethods = false)
class SecurityConfiguration {

    @Bean
    SecurityWebFilterChain accounts(ServerHttpSecurity http) {
        HttpStatusServerEntryPoint unauthorized = new HttpStatusServerEntryPoint(HttpStatus.UNAUTHORIZED);
        return http.securityMatcher(
                        ServerWebExchangeMatchers.pathMatchers("/login", "/logout", "/api/account", "/api/cart/*"))
                .authorizeExchange(paths -> paths.pathMatchers("/api/account")
                        .permitAll()
                        .anyExchange()
                        .authenticated())
                .formLogin(login -> login.authenticationEntryPoint(unauthorized)
                        .requiresAuthenticationMatcher(
                                ServerWebExchangeMatchers.pathMatchers(HttpMethod.POST, "/login"))
                        .authenticationSuccessHandler((exchange, user) -> Mono.empty())
                        .authenticationFailureHandler(new ServerAuthenticationEntryPointFailureHandler(unauthorized)))
                .logout(logout -> logout.logoutHandler(new WebSessionServerLogoutHandler()) // also empties the cart
                        .logoutSuccessHandler(new HttpStatusReturningServerLogoutSuccessHandler()))
                .build();
    }
}
