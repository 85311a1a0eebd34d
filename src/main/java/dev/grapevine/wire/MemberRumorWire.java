package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MemberRumor.Alive;
import dev.grapevine.protocol.frame.MemberRumor.Dead;
import dev.grapevine.protocol.frame.MemberRumor.Evidence;
import dev.grapevine.protocol.frame.MemberRumor.Left;
import dev.grapevine.protocol.frame.MemberRumor.Suspect;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MetadataDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Encodes and decodes the membership updates in SWIM frames. Each is a type code and a block, so unknown types can be
 * skipped.
 */
final class MemberRumorWire {

    private static final int ALIVE = 1;
    private static final int SUSPECT = 2;
    private static final int DEAD = 3;
    private static final int LEFT = 4;

    private static final int SILENCE = 0;
    private static final int REFUSED = 1;

    /** The type code and the block length. */
    private static final int MIN_RUMOR_BYTES = 4;

    private MemberRumorWire() {}

    static void writeAll(WireWriter out, List<MemberRumor> rumors) {
        out.writeCount(rumors.size(), MembershipFrame.MAX_RUMORS, "rumors");
        for (MemberRumor rumor : rumors) {
            write(out, rumor);
        }
    }

    private static void write(WireWriter out, MemberRumor rumor) {
        if (rumor instanceof Alive alive) {
            out.writeByte(ALIVE);
            writeAlive(out, alive);
        } else if (rumor instanceof Suspect suspect) {
            int block = openClaim(out, SUSPECT, suspect);
            ValueWire.writeOrigin(out, suspect.accuser());
            out.writeByte(suspect.evidence() == Evidence.REFUSED ? REFUSED : SILENCE);
            out.close(block);
        } else if (rumor instanceof Dead dead) {
            int block = openClaim(out, DEAD, dead);
            ValueWire.writeOrigin(out, dead.accuser());
            out.close(block);
        } else {
            out.close(openClaim(out, LEFT, rumor));
        }
    }

    /** Writes the block of an alive rumor. It follows a type code in a list of rumors, and has none elsewhere. */
    static void writeAlive(WireWriter out, Alive alive) {
        int block = out.open();
        out.writeVarint(alive.incarnation(), "incarnation");
        ValueWire.writeIdentity(out, alive.member());
        out.writeVarint(alive.metadata().version(), "metadata version");
        out.writeBytes(alive.metadata().hash());
        out.close(block);
    }

    static Alive readAlive(WireReader in) {
        int block = in.open("rumor");
        long incarnation = in.readVarint("incarnation");
        Member member = ValueWire.readIdentity(in);
        MetadataDigest metadata = new MetadataDigest(in.readVarint("metadata version"), readHash(in));
        in.close(block);
        return new Alive(member, incarnation, metadata.equals(MetadataDigest.NONE) ? MetadataDigest.NONE : metadata);
    }

    private static Bytes readHash(WireReader in) {
        Bytes hash = in.readBytes("metadata hash");
        if (hash.length() != 0 && hash.length() != MetadataDigest.HASH_BYTES) {
            throw new MalformedFrameException(
                    "metadata hash must have 0 or " + MetadataDigest.HASH_BYTES + " bytes, but had " + hash.length());
        }
        return hash;
    }

    private static int openClaim(WireWriter out, int type, MemberRumor claim) {
        int block = out.open(type);
        out.writeVarint(claim.incarnation(), "incarnation");
        ValueWire.writeOrigin(out, claim.subject());
        return block;
    }

    static List<MemberRumor> readAll(WireReader in) {
        int count = in.readCount(MembershipFrame.MAX_RUMORS, MIN_RUMOR_BYTES, "rumors");
        if (count == 0) {
            return List.of();
        }
        List<MemberRumor> rumors = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            readOne(in, rumors);
        }
        return Collections.unmodifiableList(rumors);
    }

    private static void readOne(WireReader in, List<MemberRumor> rumors) {
        int type = in.readByte("rumor type");
        if (type == ALIVE) {
            rumors.add(readAlive(in));
            return;
        }
        int block = in.open("rumor");
        switch (type) {
            case SUSPECT, DEAD, LEFT -> rumors.add(readClaim(in, type));
            default -> in.countSkipped();
        }
        in.close(block);
    }

    private static MemberRumor readClaim(WireReader in, int type) {
        long incarnation = in.readVarint("incarnation");
        var subject = in.readOrigin();
        return switch (type) {
            case SUSPECT -> new Suspect(subject, incarnation, in.readOrigin(), readEvidence(in));
            case DEAD -> new Dead(subject, incarnation, in.readOrigin());
            default -> new Left(subject, incarnation);
        };
    }

    /** Treats an unknown kind of evidence as the weakest kind. */
    private static Evidence readEvidence(WireReader in) {
        return in.readByte("evidence") == REFUSED ? Evidence.REFUSED : Evidence.SILENCE;
    }
}
