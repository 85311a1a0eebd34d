package dev.grapevine.test;

import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Resolves the cluster parameters of {@link GrapevineCluster} tests. Spring tests get a bean instead. */
final class GrapevineExtension implements ParameterResolver {

    private static final String SPRING_EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";
    private static final Duration MEMBERSHIP_TIMEOUT = Duration.ofSeconds(30);

    GrapevineExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
        Class<?> type = parameter.getParameter().getType();
        return (type == LoopbackCluster.class || type == SimulatedCluster.class)
                && !usesSpringExtension(test.getRequiredTestClass());
    }

    private static boolean usesSpringExtension(Class<?> test) {
        return Stream.<Class<?>>iterate(test, Objects::nonNull, Class::getEnclosingClass)
                .flatMap(type -> AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream())
                .flatMap(with -> Stream.of(with.value()))
                .anyMatch(extension -> extension.getName().equals(SPRING_EXTENSION));
    }

    /** Returns the test's cluster, which is started on first use. JUnit closes it when the test's context ends. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext test) {
        Class<?> type = parameter.getParameter().getType();
        ExtensionContext.Store store = test.getStore(Namespace.create(GrapevineExtension.class, members(test)));
        Object cluster = store.get(type);
        if (cluster == null) {
            cluster = type == LoopbackCluster.class ? LoopbackCluster.start(members(test)) : simulated(members(test));
            store.put(type, cluster);
        }
        return cluster;
    }

    /** Returns the number of members from the method's annotation, or else from that of the nearest enclosing class. */
    private static int members(ExtensionContext test) {
        return AnnotationSupport.findAnnotation(test.getElement(), GrapevineCluster.class)
                .map(GrapevineCluster::members)
                .or(() -> test.getParent().map(GrapevineExtension::members))
                .orElseThrow();
    }

    private static SimulatedCluster simulated(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder().members(members).start();
        cluster.awaitMembership(MEMBERSHIP_TIMEOUT);
        return cluster;
    }
}
