package dev.grapevine.spring.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** The cache in an application's own tests. */
@NullMarked
@Tag("ci")
@Tag("real-time")
@SpringJUnitConfig
@DirtiesContext
@TestPropertySource(properties = "grapevine.hibernate.enabled=true")
class HibernateTestContextTest {

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        GrapevineAutoConfiguration.class,
        GrapevineCacheAutoConfiguration.class,
        GrapevineHibernateAutoConfiguration.class
    })
    static class Application {}

    @Test
    void aTestKeepsItsEntriesBecauseItHasNoPredecessor(@Autowired HibernateCache cache) {
        ChangeTracker tracker = cache.tracker;
        tracker.writers.joined(tracker.nanos());
        long loaded = tracker.now();
        long later = tracker.nanos() + 2 * WriterTable.DEPARTURE_NANOS;

        tracker.writers.update(Set.of(), Map.of(), Map.of(), true, later);

        assertThat(tracker.slots.cutoff(SlotTable.slot(7, 1L), true, later)).isLessThan(loaded);
    }
}
