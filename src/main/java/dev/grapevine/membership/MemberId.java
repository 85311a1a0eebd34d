package dev.grapevine.membership;

import java.util.HexFormat;

/**
 * The 128-bit identity of a member. Two processes never share an id at the same time. If a process keeps its id across
 * restarts, the epoch of its {@link Origin} distinguishes the runs.
 *
 * @param high the upper 64 bits
 * @param low the lower 64 bits
 */
public record MemberId(long high, long low) implements Comparable<MemberId> {

    /**
     * Parses the format of {@link #toString()}.
     *
     * @param text 32 hexadecimal digits
     * @return the id
     * @throws IllegalArgumentException if the text has any other format
     */
    public static MemberId parse(String text) {
        if (text.length() != 32) {
            throw new IllegalArgumentException("member id must be 32 hexadecimal digits, but was '" + text + "'");
        }
        return new MemberId(HexFormat.fromHexDigitsToLong(text, 0, 16), HexFormat.fromHexDigitsToLong(text, 16, 32));
    }

    @Override
    public int compareTo(MemberId other) {
        int byHigh = Long.compareUnsigned(high, other.high);
        return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
    }

    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
