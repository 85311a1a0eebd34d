package dev.grapevine.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Await;
import dev.grapevine.runtime.link.Registration;
import io.r2dbc.h2.H2ConnectionConfiguration;
import io.r2dbc.h2.H2ConnectionFactory;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
@Tag("real-time")
class H2SeedsTest extends DatabaseContract {

    private static final String DATABASE = "mem:seeds;DB_CLOSE_DELAY=-1";

    @Override
    String jdbcUrl() {
        return "jdbc:h2:" + DATABASE;
    }

    @Override
    ConnectionFactory connectionFactory() {
        return new H2ConnectionFactory(
                H2ConnectionConfiguration.builder().url(DATABASE).build());
    }

    @Test
    void expiredAndMalformedRowsDoNotSelectAnInterface() {
        execute("INSERT INTO grapevine_seeds VALUES ('orders', 'old:1', CURRENT_TIMESTAMP - INTERVAL '1' HOUR),"
                + " ('orders', 'srv:name', CURRENT_TIMESTAMP), ('orders', 'new:1', CURRENT_TIMESTAMP)");

        assertThat(Registration.peek(registry(Api.JDBC), "orders").block(Await.PATIENCE))
                .containsExactly("new:1");
    }

    @Test
    void aTableMayBeInAnotherSchema() throws IOException {
        execute("CREATE SCHEMA ops");
        execute(schema("schema.sql").replace("grapevine_seeds", "ops.peers"));

        register(new JdbcSeedRegistry(dataSource(this::connect), "ops.peers"), A);

        assertThat(register(new R2dbcSeedRegistry(connectionFactory(), "ops.peers"), B))
                .containsOnlyKeys(A.toString(), B.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a b", "t;DROP TABLE orders", "t--", "\"t\"", "1t", "a.b.c", ".t", "t\n", "tä", "%s"})
    void anInvalidTableNameIsRejectedBeforeAnyQuery(String table) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new JdbcSeedRegistry(dataSource(this::connect), table))
                .withMessageContaining("'" + table + "'");
        assertThatIllegalArgumentException().isThrownBy(() -> new R2dbcSeedRegistry(connectionFactory(), table));
    }
}
