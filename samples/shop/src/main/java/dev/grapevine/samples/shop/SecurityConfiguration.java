package dev.grapevine.samples.shop;

import dev.grapevine.Grapevine;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpStatus;
import org.springframework.security.config.web.server.SecurityWebFiltersOrder;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.authentication.HttpStatusServerEntryPoint;
import org.springframework.security.web.server.authentication.ServerAuthenticationEntryPointFailureHandler;
import org.springframework.security.web.server.authentication.logout.HttpStatusReturningServerLogoutSuccessHandler;
import org.springframework.security.web.server.authentication.logout.WebSessionServerLogoutHandler;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;

/** A form login that answers the page's scripts with a status instead of a redirect. The rest of the demo is open. */
@NullMarked
@Configuration(proxyBeanMethods = false)
class SecurityConfiguration {

    @Bean
    SecurityWebFilterChain accounts(ServerHttpSecurity http, Grapevine grapevine) {
        LoginLimiter limiter = new LoginLimiter(grapevine);
        HttpStatusServerEntryPoint unauthorized = new HttpStatusServerEntryPoint(HttpStatus.UNAUTHORIZED);
        return http.securityMatcher(
                        ServerWebExchangeMatchers.pathMatchers("/login", "/logout", "/api/account", "/api/cart/*"))
                .authorizeExchange(paths -> paths.pathMatchers("/api/account")
                        .permitAll()
                        .anyExchange()
                        .authenticated())
                .addFilterBefore(limiter, SecurityWebFiltersOrder.FORM_LOGIN)
                .formLogin(login -> login.authenticationEntryPoint(unauthorized)
                        .requiresAuthenticationMatcher(LoginLimiter.LOGIN)
                        .authenticationSuccessHandler((exchange, user) -> limiter.reset(user.getName()))
                        .authenticationFailureHandler(new ServerAuthenticationEntryPointFailureHandler(unauthorized)))
                .logout(logout -> logout.logoutHandler(new WebSessionServerLogoutHandler()) // also empties the cart
                        .logoutSuccessHandler(new HttpStatusReturningServerLogoutSuccessHandler()))
                .build();
    }
}
