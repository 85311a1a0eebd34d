package dev.grapevine.spring.web;

import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.SessionWatcher;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.method.support.HandlerMethodReturnValueHandler;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/** Adapts how WebFlux and Spring MVC write browser streams, also for a {@link BrowserStreams} of the application's own. */
@AutoConfiguration(
        after = GrapevineStreamsAutoConfiguration.class,
        afterName = "dev.grapevine.spring.session.GrapevineSessionAutoConfiguration")
@Conditional(OnEnabled.class)
@ConditionalOnClass(ServerSentEvent.class)
@ConditionalOnBean(BrowserStreams.class)
class GrapevineStreamsServerAutoConfiguration {

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {
        @Bean
        static EncoderInstaller grapevineEventEncoderInstaller(ObjectProvider<BrowserStreams> streams) {
            return new EncoderInstaller(streams);
        }

        @Bean
        @ConditionalOnBean(SessionWatcher.class)
        SessionEnd.Filter grapevineSessionEndFilter(SessionWatcher sessions) {
            return new SessionEnd.Filter(sessions);
        }
    }

    /** A post-processor, because it must follow all of the application's own configuration of codecs. */
    static final class EncoderInstaller implements BeanPostProcessor, SmartInitializingSingleton {
        private final ObjectProvider<BrowserStreams> streams;
        private volatile boolean isInstalled;

        EncoderInstaller(ObjectProvider<BrowserStreams> streams) {
            this.streams = streams;
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof ServerCodecConfigurer codecs) {
                isInstalled = LineEscapingEncoder.install(codecs);
            }
            return bean;
        }

        @Override
        public void afterSingletonsInstantiated() {
            if (isInstalled) {
                streams.forEach(BrowserStreams::leaveLineBreaksToEncoder);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(RequestMappingHandlerAdapter.class)
    static class Mvc {
        @Bean
        static BeanPostProcessor grapevineEventHandlerInstaller(ApplicationContext application) {
            ConnectionLimit connections = new ConnectionLimit(application);
            ObjectProvider<SessionWatcher> sessions = application.getBeanProvider(SessionWatcher.class);
            return new BeanPostProcessor() {
                @Override
                public Object postProcessAfterInitialization(Object bean, String name) {
                    if (bean instanceof RequestMappingHandlerAdapter mvc && mvc.getReturnValueHandlers() != null) {
                        List<HandlerMethodReturnValueHandler> handlers = new ArrayList<>(mvc.getReturnValueHandlers());
                        JsonViewEncoder views = new JsonViewEncoder(mvc.getMessageConverters());
                        handlers.add(0, new EventReturnValueHandler(handlers, views, connections, sessions));
                        mvc.setReturnValueHandlers(handlers);
                    }
                    return bean;
                }
            };
        }
    }
}
