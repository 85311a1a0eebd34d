package dev.grapevine.spring;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.discovery.JdbcSeedRegistry;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.test.LoopbackCluster;
import io.r2dbc.h2.H2ConnectionConfiguration;
import io.r2dbc.h2.H2ConnectionFactory;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.io.ByteArrayResource;
import reactor.test.StepVerifier;

/** The seeds {@code database:} and {@code local:}. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class SeedPropertiesTest {

    private static final String SCHEMA = "RUNSCRIPT FROM 'classpath:dev/grapevine/discovery/schema.sql'";

    private final String cluster = LoopbackCluster.newName();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues(
                    "spring.application.name=" + cluster,
                    "grapevine.bind=127.0.0.1:0",
                    "grapevine.maps.ready-grace-period=0s");
    private final ApplicationContextRunner database = application.withPropertyValues("grapevine.seeds=database:");

    @Test
    void aJdbcAndAnR2dbcInstanceMeetInANamedTableAndLeaveNoRows() throws SQLException {
        execute("main", SCHEMA + "; ALTER TABLE grapevine_seeds RENAME TO peers");
        var named = application.withPropertyValues("grapevine.seeds=database:public.peers");

        assertMeet(
                named.withBean(DataSource.class, () -> jdbc("main")),
                named.withBean(ConnectionFactory.class, () -> r2dbc("main")));

        assertThat(rows("main", "peers")).isZero();
    }

    @Test
    void r2dbcIsPreferredToJdbc() throws SQLException {
        assertRegistersInMain(database.withBean(DataSource.class, () -> jdbc("other"))
                .withBean(ConnectionFactory.class, () -> r2dbc("main")));
    }

    @Test
    void ofSeveralDatabasesThePrimaryOneOrThatOfARegistryBeanIsUsed() throws SQLException {
        var several = database.withBean("other", DataSource.class, () -> jdbc("other"));
        var ambiguous = several.withBean("main", DataSource.class, () -> jdbc("main"));
        ambiguous.run(context -> assertThat(context).getFailure().hasMessageContaining("several DataSource beans"));

        assertRegistersInMain(
                several.withBean("main", DataSource.class, () -> jdbc("main"), bean -> bean.setPrimary(true)));
        assertRegistersInMain(ambiguous.withBean(SeedRegistry.class, () -> new JdbcSeedRegistry(jdbc("main"))));
    }

    @Test
    void aMissingTableKeepsTheInstanceUnreadyUntilAMigrationCreatesIt(CapturedOutput output) {
        database.withBean(DataSource.class, () -> jdbc("main"))
                .withPropertyValues("grapevine.maps.ready-timeout=100ms")
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    Await.until("the lookup fails", () -> node.currentState() == JoinState.SEEKING);
                    assertThat(output).contains("dev/grapevine/discovery/schema.sql");
                    StepVerifier.create(node.ready())
                            .expectTimeout(Duration.ofMillis(500))
                            .verify(PATIENCE);

                    execute("main", SCHEMA);

                    node.ready().block(PATIENCE);
                });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "database:t;drop | The table name must be",
                "database:a,database:b | at most one 'database:' seed",
                "database:,local: | only on its own",
            })
    void anInvalidSeedFailsTheStartupAndNamesTheProperty(String seeds, String reason) {
        application
                .withBean(DataSource.class, () -> jdbc("main"))
                .withPropertyValues("grapevine.seeds=" + seeds)
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("grapevine.seeds", reason));
    }

    @Test
    void aDatabaseSeedWithoutADatabaseFailsTheStartup() {
        database.run(context ->
                assertThat(context).getFailure().hasMessageContaining("ConnectionFactory (R2DBC) or DataSource"));
    }

    @Test
    void withAPortTheWordIsStillAHostName() {
        assertThat(DatabaseSeeds.matches("database:7946")).isFalse();
    }

    @Test
    void aForgottenColonIsPointedOut(CapturedOutput output) {
        AddressValidator.checkSeeds(List.of("local"));

        assertThat(output).contains("Did you mean \"local:\"");
    }

    @Test
    void localInstancesMeet() throws IOException {
        assertMeet(yaml("grapevine.seeds: \"local:\""), application.withPropertyValues("grapevine.seeds=local:"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n  - local:", " [local: ]", "\n  local:", "\n  - database: peers", "\n  database:"})
    void anUnquotedSeedThatYamlReadsAsAKeyFailsTheStartup(String value) throws IOException {
        yaml("grapevine.seeds:" + value)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("grapevine.seeds"));
    }

    private ApplicationContextRunner yaml(String text) throws IOException {
        var source = new YamlPropertySourceLoader()
                .load("yaml", new ByteArrayResource(text.getBytes(StandardCharsets.UTF_8)))
                .get(0);
        return application.withInitializer(
                context -> context.getEnvironment().getPropertySources().addFirst(source));
    }

    private static void assertMeet(ApplicationContextRunner one, ApplicationContextRunner other) {
        one.run(first -> {
            ready(first);
            other.run(second -> assertThat(ready(second).members()).hasSize(2));
        });
    }

    private void assertRegistersInMain(ApplicationContextRunner runner) throws SQLException {
        execute("main", "DROP ALL OBJECTS; " + SCHEMA);
        runner.run(context -> {
            ready(context);
            assertThat(rows("main", "grapevine_seeds")).isOne();
        });
    }

    private static Grapevine ready(ApplicationContext context) {
        Grapevine node = context.getBean(Grapevine.class);
        node.ready().block(PATIENCE);
        return node;
    }

    private String url(String name) {
        return "mem:" + cluster + name + ";DB_CLOSE_DELAY=-1";
    }

    private DataSource jdbc(String name) {
        JdbcDataSource dataSource = new JdbcDataSource();
        dataSource.setURL("jdbc:h2:" + url(name));
        return dataSource;
    }

    private ConnectionFactory r2dbc(String name) {
        return new H2ConnectionFactory(
                H2ConnectionConfiguration.builder().url(url(name)).build());
    }

    private void execute(String name, String sql) throws SQLException {
        try (Connection connection = jdbc(name).getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int rows(String name, String table) throws SQLException {
        try (Connection connection = jdbc(name).getConnection();
                Statement statement = connection.createStatement();
                ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM " + table)) {
            count.next();
            return count.getInt(1);
        }
    }
}
