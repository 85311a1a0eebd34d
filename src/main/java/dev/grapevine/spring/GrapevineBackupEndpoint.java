package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.nio.file.Path;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;

/**
 * Writes a backup below the configured directory. A request has no say in its path.
 *
 * <p>The endpoint exists only if {@code grapevine.backup.path} is set. A request fails if the instance is not ready.
 */
@Endpoint(id = "grapevinebackup")
final class GrapevineBackupEndpoint {

    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    record Backup(String directory) {}

    private final Grapevine grapevine;
    private final Path parent;
    private final InstantSource clock;

    GrapevineBackupEndpoint(Grapevine grapevine, Path parent, InstantSource clock) {
        this.grapevine = grapevine;
        this.parent = parent.toAbsolutePath();
        this.clock = clock;
    }

    /** Blocks, so that the timeout of an asynchronous request does not apply. */
    @WriteOperation
    public Backup backup() {
        if (!grapevine.initialSync().isReady()) {
            throw new IllegalStateException(
                    "Cannot write a backup: the node is not ready. Retry, or ask another instance");
        }
        Path directory = parent.resolve(NAME.format(clock.instant()));
        grapevine.backup(directory).block();
        return new Backup(directory.toString());
    }
}
