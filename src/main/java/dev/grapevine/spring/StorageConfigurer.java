package dev.grapevine.spring;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.storage.SyncPolicy;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Applies the {@code grapevine.storage.*} properties to a builder. */
final class StorageConfigurer {

    /** The condition of an endpoint that also serves a context without {@link GrapevineProperties}. */
    static final String BACKUP_PATH = "grapevine.backup.path";

    private static final String PATH = "grapevine.storage.path";
    private static final String SYNC = "grapevine.storage.sync";

    /** These would create a directory named "~" or "file:". A single letter is a Windows drive. */
    private static final Pattern NOT_A_PATH = Pattern.compile("~|[a-zA-Z]{2,}:");

    private StorageConfigurer() {}

    static void configure(GrapevineBuilder builder, GrapevineProperties.Storage storage) {
        String path = PropertyText.text(storage.path());
        String sync = PropertyText.text(storage.sync());
        SyncPolicy policy = policy(sync);
        if (storage.path() == null && !sync.isEmpty()) {
            throw new InvalidConfigurationPropertyValueException(
                    SYNC, sync, "A sync policy requires a directory. Set '" + PATH + "', or remove the policy.");
        }
        if (path.isEmpty()) {
            return;
        }
        checkPath(PATH, path);
        PropertyValidator.valid(PATH, path, () -> builder.storage(Path.of(path), policy));
    }

    static Path backupPath(Environment environment) {
        String path = PropertyText.text(
                Binder.get(environment).bind(BACKUP_PATH, String.class).orElse(""));
        checkPath(BACKUP_PATH, path);
        return Path.of(path);
    }

    private static void checkPath(String property, String path) {
        PropertyValidator.resolved(property, path);
        if (path.isEmpty() || NOT_A_PATH.matcher(path).lookingAt()) {
            throw new InvalidConfigurationPropertyValueException(
                    property,
                    path,
                    "It must be a file system path, such as /var/lib/orders, data or ${user.home}/data.");
        }
    }

    /** Also accepts the values of Redis's appendfsync. YAML reads its "no" as false. */
    private static SyncPolicy policy(String sync) {
        return switch (sync.toLowerCase(Locale.ROOT).replaceAll("[-_]", "")) {
            case "", "confirmed" -> SyncPolicy.CONFIRMED;
            case "everysecond", "everysec" -> SyncPolicy.EVERY_SECOND;
            case "always" -> SyncPolicy.ALWAYS;
            case "never", "no", "false" -> SyncPolicy.NEVER;
            default ->
                throw new InvalidConfigurationPropertyValueException(
                        SYNC, sync, "It must be confirmed, every-second, always or never.");
        };
    }
}
