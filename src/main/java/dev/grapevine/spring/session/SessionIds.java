package dev.grapevine.spring.session;

import java.security.SecureRandom;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Creates session ids, which are as long as a UUID. The first part is the key of the {@link SessionFamily}, and grants
 * no access. The rest is a secret of 144 bits, which an id change replaces.
 */
final class SessionIds {

    private static final int KEY_LENGTH = 12;
    private static final int SECRET_LENGTH = 24;
    private static final SecureRandom RANDOM = new SecureRandom();

    private SessionIds() {}

    static String create() {
        return random(KEY_LENGTH + SECRET_LENGTH);
    }

    static String change(String id) {
        return key(id) + random(SECRET_LENGTH);
    }

    static boolean isWellFormed(@Nullable String id) {
        return id != null
                && id.length() == KEY_LENGTH + SECRET_LENGTH
                && id.chars().allMatch(c -> c > ' ' && c <= '~');
    }

    static String key(String id) {
        return id.substring(0, KEY_LENGTH);
    }

    private static String random(int length) {
        byte[] bytes = new byte[length / 4 * 3];
        RANDOM.nextBytes(bytes);
        return Base64.getUrlEncoder().encodeToString(bytes);
    }
}
