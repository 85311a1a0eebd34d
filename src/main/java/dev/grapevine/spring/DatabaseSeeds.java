package dev.grapevine.spring;

import dev.grapevine.discovery.JdbcSeedRegistry;
import dev.grapevine.discovery.R2dbcSeedRegistry;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.spring.support.PropertyText;
import io.r2dbc.spi.ConnectionFactory;
import java.util.List;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Selects the registry for the seed {@code database:} from the application's beans, and has its table created.
 *
 * <p>It prefers a {@code SeedRegistry}, then a {@code ConnectionFactory}, then a {@code DataSource}. Among beans of one
 * type, it takes the primary bean. The node joins after Flyway, Liquibase and {@code spring.sql.init} have run, even
 * with lazy initialization.
 */
final class DatabaseSeeds {

    private static final String PREFIX = "database:";

    /** With a port, it is a host of that name. */
    private static final Pattern SEED = Pattern.compile("(?s)" + PREFIX + "(?!\\d+$).*");

    /** The beans that apply migrations or scripts when they are created. */
    private static final List<String> INITIALIZERS = List.of(
            "org.flywaydb.core.Flyway",
            "org.springframework.boot.flyway.autoconfigure.FlywayMigrationInitializer",
            "liquibase.integration.spring.SpringLiquibase",
            "org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer");

    private DatabaseSeeds() {}

    static boolean matches(String seed) {
        return SEED.matcher(seed).matches();
    }

    /**
     * Returns the application's own registry, or else one in its R2DBC database, or else one in its JDBC database.
     *
     * @throws IllegalArgumentException if the table name is invalid, or no single database can be selected
     */
    static SeedRegistry registry(String seed, BeanFactory beans) {
        String table = seed.substring(PREFIX.length()).strip();
        SeedRegistry registry = unique(SeedRegistry.class, beans);
        if (registry != null && !table.isEmpty()) {
            throw new IllegalArgumentException("The SeedRegistry bean selects the table. Write '" + PREFIX + "'.");
        }
        if (registry == null
                && ClassUtils.isPresent("io.r2dbc.spi.ConnectionFactory", DatabaseSeeds.class.getClassLoader())) {
            registry = R2dbc.registry(table, beans);
        }
        if (registry != null) {
            return registry;
        }
        DataSource dataSource = unique(DataSource.class, beans);
        if (dataSource == null) {
            throw new IllegalArgumentException(
                    "A database seed requires a ConnectionFactory (R2DBC) or DataSource (JDBC) bean.");
        }
        return table.isEmpty() ? new JdbcSeedRegistry(dataSource) : new JdbcSeedRegistry(dataSource, table);
    }

    /** Runs the migrations that create the table. With lazy initialization, they would wait for a request that an unready instance never gets. */
    static void migrate(List<String> seeds, ApplicationContext context) {
        if (PropertyText.list(seeds).stream().anyMatch(DatabaseSeeds::matches)) {
            INITIALIZERS.stream()
                    .filter(type -> ClassUtils.isPresent(type, context.getClassLoader()))
                    .forEach(type -> context.getBeansOfType(
                            ClassUtils.resolveClassName(type, context.getClassLoader()), false, true));
        }
    }

    private static <T> @Nullable T unique(Class<T> type, BeanFactory beans) {
        ObjectProvider<T> candidates = beans.getBeanProvider(type);
        T bean = candidates.getIfUnique();
        if (bean == null && candidates.stream().findAny().isPresent()) {
            throw new IllegalArgumentException("There are several " + type.getSimpleName() + " beans. Mark one as"
                    + " @Primary, or define one SeedRegistry bean, such as new JdbcSeedRegistry(dataSource).");
        }
        return bean;
    }

    /** Loaded only if R2DBC is on the class path. */
    private static final class R2dbc {

        static @Nullable SeedRegistry registry(String table, BeanFactory beans) {
            ConnectionFactory factory = unique(ConnectionFactory.class, beans);
            if (factory == null) {
                return null;
            }
            return table.isEmpty() ? new R2dbcSeedRegistry(factory) : new R2dbcSeedRegistry(factory, table);
        }
    }
}
