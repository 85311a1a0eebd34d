package dev.grapevine.internal;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a cluster's secrets in the same way from every source. No message quotes a part of one. */
public final class Secrets {

    /** Whoever reaches the port gets the public key, and can test guesses offline. */
    private static final int MIN_LENGTH = 32;

    private static final int MAX_SECRETS = 8;

    public static final String HOW_TO_CREATE = "Create one with: openssl rand -base64 32";

    /** A variable or a reference to a store of secrets. Its text can be long enough, but is easy to guess. */
    private static final Pattern PLACEHOLDER = Pattern.compile(
            "\\$\\{.*}|\\$\\([\\w.-]+\\)|^\\$[A-Z0-9_]+$|\\{\\{.*}}|^(\\w+://|arn:|vault:|@Microsoft\\.KeyVault)");

    private Secrets() {}

    /**
     * Splits the values at commas, strips white space and quotes, and omits what is null or empty.
     *
     * @throws IllegalArgumentException if a secret is too short or has a placeholder, or there are too many
     */
    public static List<String> parse(@Nullable String... values) {
        List<String> secrets = Stream.of(values)
                .flatMap(value -> Stream.of(Objects.toString(value, "").split(",", -1)))
                .map(Arguments::unquote)
                .filter(secret -> !secret.isEmpty())
                .distinct()
                .toList();
        for (String secret : secrets) {
            if (PLACEHOLDER.matcher(secret).find()) {
                throw new IllegalArgumentException("The secret (grapevine.secret) contains an unresolved placeholder."
                        + " Define the property or environment variable that it names");
            }
            if (secret.length() < MIN_LENGTH) {
                throw new IllegalArgumentException("A secret (grapevine.secret) must have at least " + MIN_LENGTH
                        + " random characters, and no comma, which separates secrets. " + HOW_TO_CREATE);
            }
        }
        Arguments.between(0, secrets.size(), MAX_SECRETS, "The number of secrets (grapevine.secret)");
        return secrets;
    }
}
