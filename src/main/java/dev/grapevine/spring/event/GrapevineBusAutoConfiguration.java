package dev.grapevine.spring.event;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.CodecException;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.support.ManagedNode;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cloud.bus.BusBridge;
import org.springframework.cloud.bus.BusConsumer;
import org.springframework.cloud.bus.BusProperties;
import org.springframework.cloud.bus.event.RemoteApplicationEvent;
import org.springframework.cloud.bus.event.UnknownRemoteApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.support.GenericMessage;
import reactor.core.scheduler.Scheduler;
import tools.jackson.databind.json.JsonMapper;

/**
 * Auto-configures the node as the transport of Spring Cloud Bus if Spring Cloud Stream is absent.
 *
 * <p>The bus still serializes, addresses and acknowledges its events. As with a broker, it also receives its own.
 *
 * <p>An event that cannot be deserialized is skipped, and counted in {@code grapevine.events}. With
 * {@code grapevine.enabled=false}, events stay local.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnClass(name = {"org.springframework.cloud.bus.BusBridge", "tools.jackson.databind.json.JsonMapper"})
@ConditionalOnMissingClass("org.springframework.cloud.stream.function.StreamBridge")
@ConditionalOnProperty(name = "spring.cloud.bus.enabled", matchIfMissing = true)
@ConditionalOnMissingBean(type = "org.springframework.cloud.bus.BusBridge")
public class GrapevineBusAutoConfiguration {

    /** Connects the bus to the node. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(Grapevine.class)
    @Import({EventSupport.class, ManagedNode.class})
    static class Connected {

        /** Uses one topic per destination, as a broker would. */
        @Bean
        EventTopic grapevineBusTopic(
                ManagedNode node,
                BusProperties properties,
                ObjectProvider<BusConsumer> bus,
                @Qualifier("busJsonConverter") ObjectProvider<MessageConverter> converter,
                @Qualifier(EventSupport.SCHEDULER) Scheduler threads,
                ObjectProvider<GrapevineTracing> tracing,
                ObjectProvider<SharedCaches> caches) {
            return new EventTopic(
                    node,
                    properties.getDestination(),
                    threads,
                    true,
                    (event, origin) -> read(event, converter.getObject(), bus.getObject()),
                    tracing.getIfAvailable(() -> GrapevineTracing.NONE),
                    caches.getIfUnique(() -> new SharedCaches(node.grapevine(), threads)));
        }

        private static @Nullable Runnable read(EventFrame event, MessageConverter converter, BusConsumer bus) {
            Object read = converter.fromMessage(
                    new GenericMessage<>(event.payload().toArray()), RemoteApplicationEvent.class);
            if (read == null) { // the bus would fail on null
                throw new CodecException("Spring Cloud Bus failed to deserialize the event; see its log for the cause");
            }
            return read instanceof UnknownRemoteApplicationEvent
                    ? null
                    : () -> bus.accept((RemoteApplicationEvent) read);
        }

        /** Serializes events as Spring Cloud Stream would. */
        @Bean
        BusBridge grapevineBusBridge(
                @Qualifier("grapevineBusTopic") EventTopic topic, ObjectProvider<JsonMapper> application) {
            JsonMapper mapper = application.getIfAvailable(JsonMapper::shared);
            return event -> topic.send(
                    new EventFrame(event.getClass().getSimpleName(), Bytes.wrap(mapper.writeValueAsBytes(event))));
        }
    }

    /** Provides a no-op bridge, which the bus requires in order to start when the node is disabled. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(Grapevine.class)
    static class Unconnected {

        @Bean
        BusBridge grapevineBusBridge() {
            return event -> {};
        }
    }
}
