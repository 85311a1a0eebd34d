package dev.grapevine.spring.console;

import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.server.WebFilter;
import org.springframework.web.servlet.handler.MappedInterceptor;
import org.springframework.web.util.pattern.PathPatternParser;

/** Installs the guard in the management context, so that it never applies to the same path on the application's port. */
@ManagementContextConfiguration(proxyBeanMethods = false)
@ConditionalOnWebApplication
class ConsoleGuardConfiguration {

    @Bean
    @ConditionalOnBean(ConsoleEndpoint.class)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    WebFilter grapevineConsoleFilter(ConsoleEndpoint console) {
        return new ConsoleGuard.ReactiveFilter(PathPatternParser.defaultInstance.parse(console.pattern()));
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
    static class Mvc {
        @Bean
        @ConditionalOnBean(ConsoleEndpoint.class)
        MappedInterceptor grapevineConsoleInterceptor(ConsoleEndpoint console) {
            return new MappedInterceptor(new String[] {console.pattern()}, new ConsoleGuard.ServletInterceptor());
        }
    }
}
