package dev.grapevine.protocol.jobs;

import static dev.grapevine.internal.Hashes.splitMix;

import dev.grapevine.membership.Origin;
import java.util.HexFormat;

/** The ids and hashes that identify jobs, bulks and keys in the whole cluster. All versions must compute the same. */
public final class JobIds {

    private JobIds() {}

    /** Returns a job id. Those of one member ascend, so that its jobs are neighbours in the store. */
    public static String id(Origin member, long number) {
        return HexFormat.of().toHexDigits(hash(member)) + HexFormat.of().toHexDigits(number, 12);
    }

    /** Returns a positive number that differs for each member and number. */
    public static long unique(Origin member, long number) {
        return Math.max(1, splitMix(hash(member) + number) >>> 1);
    }

    /** Returns the hash of a key that orders jobs. */
    public static long hash(String key) {
        long hash = key.length();
        for (int i = 0; i < key.length(); i++) {
            hash = splitMix(hash ^ key.charAt(i));
        }
        return hash;
    }

    static long hash(Origin member) {
        return splitMix(splitMix(splitMix(member.id().high()) ^ member.id().low()) ^ member.epoch());
    }
}
