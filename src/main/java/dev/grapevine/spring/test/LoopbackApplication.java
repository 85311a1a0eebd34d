package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.test.LoopbackCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.FileSystemUtils;

/** Builds a loopback cluster around the application's node. All members have joined once the context is refreshed. */
@Configuration(proxyBeanMethods = false)
final class LoopbackApplication {

    /**
     * Captures the builder of the application's node, so that other members get the same TLS settings and limits. If
     * the node has storage, each of them gets a temporary directory.
     */
    static final class Blueprint implements GrapevineBuilderCustomizer, DisposableBean {
        private final List<Path> directories = new CopyOnWriteArrayList<>();
        private volatile @Nullable GrapevineBuilder builder;

        @Override
        public void customize(GrapevineBuilder application) {
            builder = application;
        }

        GrapevineBuilder copy(Grapevine node) {
            GrapevineBuilder known = builder;
            GrapevineBuilder copy = known == null ? Grapevine.builder(node.cluster()) : known;
            node.currentStorage().ifPresent(storage -> copy.storage(newDirectory(), storage.sync()));
            return copy.observer(GrapevineObserver.NONE);
        }

        private Path newDirectory() {
            try {
                Path directory = Files.createTempDirectory("grapevine-test-");
                directories.add(directory);
                return directory;
            } catch (IOException failure) {
                throw new UncheckedIOException("Cannot create a storage directory for a test member", failure);
            }
        }

        /** Runs after the cluster has stopped, because the cluster depends on this bean. */
        @Override
        public void destroy() throws IOException {
            for (Path directory : directories) {
                FileSystemUtils.deleteRecursively(directory);
            }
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
