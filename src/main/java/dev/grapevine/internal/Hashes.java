package dev.grapevine.internal;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * SplitMix64 (Steele, Lea, Flood, 2014) and 64-bit FNV-1a, which are not cryptographic, and SHA-256. Their values are
 * stored and compared between members, so they must never change.
 */
public final class Hashes {

    public static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;
    public static final long FNV_BASIS = 0xcbf29ce484222325L;

    private Hashes() {}

    /** Returns the output of SplitMix64 that follows a state. */
    public static long splitMix(long state) {
        return mix64(state + GOLDEN_GAMMA);
    }

    /** The finalizer of SplitMix64. */
    public static long mix64(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every JDK has SHA-256", e);
        }
    }

    public static long fnvStep(long hash, long next) {
        return (hash ^ next) * 0x100000001b3L;
    }

    public static long fnvOfChars(String text) {
        long hash = FNV_BASIS;
        for (int i = 0; i < text.length(); i++) {
            hash = fnvStep(hash, text.charAt(i));
        }
        return hash;
    }

    public static long fnvOfUtf8(String text) {
        long hash = FNV_BASIS;
        for (byte next : text.getBytes(StandardCharsets.UTF_8)) {
            hash = fnvStep(hash, next & 0xff);
        }
        return hash;
    }
}
