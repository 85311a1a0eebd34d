package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.PeerCapabilities;
import org.junit.jupiter.api.Test;

class PeerCapabilitiesTest {

    private static final Origin PEER = new Origin(new MemberId(1, 1), 1);

    private final PeerCapabilities capabilities = new PeerCapabilities();

    @Test
    void aNewerPeerSupportsEverythingWhateverItsFramesLookLike() {
        capabilities.negotiate(PEER, Capability.LATEST_VERSION + 1);
        capabilities.infer(PEER, true);

        assertThat(Capability.values()).allMatch(capability -> capabilities.supports(PEER, capability));
        assertThat(capabilities.commonVersion(PEER)).isEqualTo(Capability.LATEST_VERSION);
    }

    @Test
    void aVersionOnePeerIsUnknownUntilAFrameIdentifiesItsRelease() {
        capabilities.negotiate(PEER, 1);
        assertThat(Capability.values())
                .noneMatch(
                        capability -> capabilities.supports(PEER, capability) || capabilities.lacks(PEER, capability));

        capabilities.infer(PEER, false);
        assertThat(Capability.values())
                .filteredOn(capability -> capabilities.supports(PEER, capability))
                .containsExactly(Capability.RELAY, Capability.FINAL_DIGEST, Capability.COMPACT_SYNC);
    }

    @Test
    void theFirstReleaseLacksEverything() {
        capabilities.infer(PEER, true);

        assertThat(Capability.values()).allMatch(capability -> capabilities.lacks(PEER, capability));
        assertThat(capabilities.commonVersion(PEER)).isEqualTo(1);
    }
}
