package dev.grapevine.spring;

import java.util.List;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/**
 * Supplies the seeds in place of {@code grapevine.seeds}. Define a bean of this type in tests or platform integrations.
 */
@FunctionalInterface
public interface GrapevineConnectionDetails extends ConnectionDetails {

    /**
     * Returns the seeds. The node reads them when it is built; use a {@code SeedProvider} bean for seeds that change.
     *
     * @return seeds as {@code host}, {@code host:port} or {@code srv:name}. Without seeds, the node runs alone until
     *     another node connects to it
     */
    List<String> getSeeds();
}
