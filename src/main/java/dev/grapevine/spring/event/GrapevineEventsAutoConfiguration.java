package dev.grapevine.spring.event;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.TransactionTracker;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import reactor.core.scheduler.Scheduler;

/**
 * Auto-configures the delivery of {@link Shared} events to the listeners on every instance.
 *
 * @hidden
 */
@AutoConfiguration(after = {GrapevineAutoConfiguration.class, GrapevineJsonAutoConfiguration.class})
@Conditional(OnEnabled.class)
@ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
@Import({SharedTypeScan.class, EventSupport.class, TransactionTracker.class, ManagedNode.class})
public class GrapevineEventsAutoConfiguration {

    static final String TOPIC = "spring.events";

    /** Collects the annotated types and those declared as beans. JSON support is required only if there are any. */
    @Bean
    SharedTypes grapevineSharedTypes(
            ScannedTypes scanned,
            ObjectProvider<SharedEvent<?>> events,
            ObjectProvider<GrapevineJson> json,
            ApplicationContext context) {
        return new SharedTypes(
                Stream.concat(scanned.events(context.getClassLoader()), events.orderedStream())
                        .toList(),
                json.getIfAvailable());
    }

    /** Receives the events of other instances. */
    @Bean
    EventTopic grapevineEventTopic(
            ManagedNode node,
            SharedTypes types,
            ApplicationContext context,
            @Qualifier(EventSupport.SCHEDULER) Scheduler threads,
            ObjectProvider<GrapevineTracing> tracing,
            ObjectProvider<SharedCaches> caches) {
        return new EventTopic(
                node,
                TOPIC,
                threads,
                false,
                SharedEvents.reader(types, context),
                tracing.getIfAvailable(() -> GrapevineTracing.NONE),
                caches.getIfUnique(() -> new SharedCaches(node.grapevine(), threads)));
    }

    /** Sends the events that are published locally. */
    @Bean
    SharedEvents grapevineSharedEvents(
            SharedTypes types, @Qualifier("grapevineEventTopic") EventTopic topic, TransactionTracker transactions) {
        return new SharedEvents(types, topic, transactions);
    }
}
