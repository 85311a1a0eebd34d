package dev.grapevine.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides a test with a running cluster whose members have all joined.
 *
 * <p>In a Spring test, the cluster is a bean, and the application's own node is its first member:
 *
 * <pre>{@code
 * @SpringBootTest
 * @GrapevineCluster(members = 3)
 * class OrdersTest {
 *
 *     @Autowired
 *     LoopbackCluster cluster;
 * }
 * }</pre>
 *
 * <p>Without Spring, a test method takes the cluster as a parameter, whose type selects a simulated or a loopback
 * cluster. Each method gets a new cluster, unless the constructor also takes one:
 *
 * <pre>{@code
 * @GrapevineCluster(members = 3)
 * class PricesTest {
 *
 *     @Test
 *     void allMembersReceivePrices(SimulatedCluster cluster) {}
 * }
 * }</pre>
 *
 * <p>For a Spring test without any node, omit this annotation and mock the {@code Grapevine} bean. Use Mockito's
 * {@code Answers.RETURNS_MOCKS}, or topics and maps are null.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(GrapevineExtension.class)
public @interface GrapevineCluster {

    /**
     * The number of members, including the application's own node.
     *
     * @return the number of members, at least 1
     */
    int members() default 3;

    /**
     * Whether a Spring application runs in virtual time, which passes only when the test advances it.
     *
     * @return true for a {@link dev.grapevine.simulation.SimulatedCluster}, false for a {@link LoopbackCluster}
     */
    boolean simulated() default false;
}
