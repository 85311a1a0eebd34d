package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.test.LoopbackCluster;
import java.util.Objects;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;

/**
 * Auto-configures a standalone node for a {@code @WebFluxTest} or {@code @WebMvcTest}, if a bean there requires one.
 *
 * <p>The {@code grapevine.*} properties do not configure it.
 */
@AutoConfiguration
@Conditional(OnEnabled.class)
public class GrapevineSliceAutoConfiguration {

    /** Creates the configuration; Spring calls this. */
    public GrapevineSliceAutoConfiguration() {}

    /** Starts a standalone node. */
    @Lazy
    @Bean(destroyMethod = "stop")
    @ConditionalOnMissingBean
    Grapevine grapevine() {
        Grapevine node = Grapevine.builder(LoopbackCluster.newName())
                .bind("127.0.0.1:0")
                .daemon(true)
                .build();
        return Objects.requireNonNull(node.start().block());
    }
}
