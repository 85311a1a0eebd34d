package dev.grapevine.spring;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.test.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.util.ClassUtils;

/** The seed {@code database:} with lazy initialization, under which no other bean may need the database. */
@NullMarked
class DatabaseSeedsFlywayTest {

    private static final String FLYWAY = "org.springframework.boot.flyway.autoconfigure.FlywayAutoConfiguration";
    private static final String SQL_INIT =
            "org.springframework.boot.jdbc.autoconfigure.DataSourceInitializationAutoConfiguration";
    private static final String SCHEMA = "dev/grapevine/discovery/schema.sql";

    @Test
    void flywayCreatesTheTableBeforeTheJoin(@TempDir Path migrations) throws IOException {
        Files.writeString(migrations.resolve("V1__seeds.sql"), "RUNSCRIPT FROM 'classpath:" + SCHEMA + "'");

        lazy(FLYWAY, "database:")
                .withPropertyValues("spring.flyway.locations=filesystem:" + migrations)
                .run(context -> assertThat(
                                context.getBean(Grapevine.class).ready().toFuture())
                        .succeedsWithin(PATIENCE));
    }

    @Test
    void aScriptCreatesTheTableBeforeTheJoin() {
        lazy(SQL_INIT, "database:")
                .withPropertyValues("spring.sql.init.schema-locations=classpath:" + SCHEMA)
                .run(context -> assertThat(
                                context.getBean(Grapevine.class).ready().toFuture())
                        .succeedsWithin(PATIENCE));
    }

    @Test
    void withOtherSeedsTheMigrationsStayLazy() {
        lazy(FLYWAY, "").run(context -> assertThat(context.getBeanFactory().getSingletonNames())
                .doesNotContain("flyway", "flywayInitializer"));
    }

    private static ApplicationContextRunner lazy(String migrations, String seeds) {
        String cluster = LoopbackCluster.newName();
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + cluster + ";DB_CLOSE_DELAY=-1");
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        GrapevineAutoConfiguration.class, ClassUtils.resolveClassName(migrations, null)))
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withBean(DataSource.class, () -> database)
                .withPropertyValues(
                        "spring.application.name=" + cluster,
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=" + seeds,
                        "grapevine.maps.ready-grace-period=0s");
    }
}
