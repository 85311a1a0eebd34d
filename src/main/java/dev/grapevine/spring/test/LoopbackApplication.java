package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.test.LoopbackCluster;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;

/** Builds a loopback cluster around the application's node. All members have joined once the context is refreshed. */
@Configuration(proxyBeanMethods = false)
final class LoopbackApplication {

    /** Captures the builder of the application's node, so that other members get the same TLS settings and limits. */
    static final class Blueprint implements GrapevineBuilderCustomizer {
        private volatile @Nullable GrapevineBuilder builder;

        @Override
        public void customize(GrapevineBuilder application) {
            builder = application;
        }

        GrapevineBuilder copy(Grapevine node) {
            GrapevineBuilder known = builder;
            return (known == null ? Grapevine.builder(node.cluster()) : known).observer(GrapevineObserver.NONE);
        }
    }

    private final int members;

    LoopbackApplication(int members) {
        this.members = members;
    }

    @Bean
    Blueprint grapevineBlueprint() {
        return new Blueprint();
    }

    @Bean
    LoopbackCluster grapevineLoopbackCluster(Grapevine grapevine, Blueprint blueprint) {
        return LoopbackCluster.around(grapevine, () -> blueprint.copy(grapevine));
    }

    @Bean
    ApplicationListener<ContextRefreshedEvent> grapevineMeeting(LoopbackCluster cluster) {
        return started -> cluster.grow(members);
    }
}
