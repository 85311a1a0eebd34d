package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that reused the id of another would be dropped as a duplicate, or would remove the other. */
@Tag("ci")
class WriteIdentityTest extends StoredNodes {

    private static final MemberId CONFIGURED = new MemberId(0, 7);
    private static final Duration NONE = Duration.ZERO;
    private static final Duration BACK = Duration.ofHours(-1);

    @ParameterizedTest(name = "configured ids: {0}")
    @ValueSource(booleans = {false, true})
    void aDirectoryAndItsCopyRunSideBySide(boolean configured) throws IOException {
        Grapevine first = start(member("original", configured, NONE));
        put(first, "shared");
        stop(first);
        copy("original", "copy");

        // With their clocks set back, both derive their epochs from the same stored one.
        Grapevine original = start(member("original", configured, BACK));
        GrapevineBuilder second = member("copy", false, BACK, original);
        Grapevine copy = load(configured ? second.memberId(new MemberId(0, 8)) : second);
        put(original, "original");
        put(copy, "copy");
        copy.join().block(PATIENCE);

        awaitKeys(Set.of("shared", "original", "copy"), original, copy);
    }

    @ParameterizedTest(name = "configured id: {0}")
    @ValueSource(booleans = {false, true})
    void aMemberWhoseClockIsSetBackAtEachStartKeepsAllItsWrites(boolean configured) {
        Grapevine peer = start(inMemory());
        long now = System.currentTimeMillis();
        List<Long> epochs = new ArrayList<>();
        Set<String> written = new TreeSet<>();
        for (long clock : List.of(now, now, now + BACK.toMillis())) {
            Grapevine member = load(member("a", configured, NONE, peer).environment(withClock(() -> clock)));
            epochs.add(member.self().origin().epoch());
            String key = "run " + epochs.size();
            put(member, key);
            written.add(key);
            member.join().block(PATIENCE);
            awaitKeys(written, peer, member);
            stop(member);
        }
        assertThat(epochs).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aWriteAfterTheClockIsSetBackReplacesTheStoredValue() {
        Grapevine peer = start(inMemory());
        Grapevine before = start(stored("a", peer));
        map(before).put("key", "before").block(PATIENCE);
        awaitKeys(Set.of("key"), peer);
        stop(before);

        Grapevine after = start(member("a", false, BACK, peer));
        map(after).put("key", "after").block(PATIENCE);

        Await.until(
                "the peer has only the new value",
                () -> map(peer).siblings("key").equals(List.of("after")));
    }

    @ParameterizedTest(name = "configured id: {0}, clock set back: {1}")
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aRestoredBackupReusesNoIdOfTheRunsThatFollowedIt(boolean configured, boolean setBack) throws IOException {
        Grapevine peer = start(inMemory());
        Grapevine first = start(member("a", configured, NONE, peer));
        put(first, "before the backup");
        awaitKeys(Set.of("before the backup"), peer);
        stop(first);
        copy("a", "backup");
        Grapevine second = start(member("a", configured, setBack ? BACK : NONE, peer));
        put(second, "after the backup");
        awaitKeys(Set.of("before the backup", "after the backup"), peer);
        stop(second);

        Grapevine restored = load(member("backup", configured, setBack ? BACK : NONE, peer));
        put(restored, "after the restore");
        restored.join().block(PATIENCE);

        awaitKeys(Set.of("before the backup", "after the backup", "after the restore"), peer, restored);
    }

    private GrapevineBuilder member(String directory, boolean configured, Duration shift, Grapevine... seeds) {
        GrapevineBuilder builder = stored(directory, seeds).environment(withClockShiftedBy(shift));
        return configured ? builder.memberId(CONFIGURED) : builder;
    }
}
