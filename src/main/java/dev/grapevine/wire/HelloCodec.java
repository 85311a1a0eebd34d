package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.DialFailure;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the handshake messages, {@link Hello} and {@link Refusal}. Their layout is the same in every
 * protocol version, apart from appended fields, so that members with incompatible versions can still detect the
 * mismatch.
 *
 * @hidden
 */
public final class HelloCodec {

    /** The maximum size of an inbound hello in bytes, which leaves space for fields of newer versions. */
    public static final int MAX_HELLO_BYTES = 32 << 10;

    /** "GVH" followed by the layout number. */
    private static final int MAGIC = 0x47564801;

    private static final String REFUSAL_PREFIX = "GRAPEVINE/1 ";

    private HelloCodec() {}

    /**
     * Encodes a hello.
     *
     * @param hello the hello
     * @param allocator the allocator for the buffer
     * @return a new buffer of exactly the encoded size, owned by the caller
     */
    public static ByteBuf encode(Hello hello, ByteBufAllocator allocator) {
        return encode(hello, Bytes.EMPTY, allocator);
    }

    /** Encodes a hello, followed by its extension. */
    public static ByteBuf encode(Hello hello, Bytes extension, ByteBufAllocator allocator) {
        WireWriter out = new WireWriter();
        out.writeInt(MAGIC);
        out.writeVarint(hello.minVersion(), "oldest version");
        out.writeVarint(hello.version(), "newest version");
        out.writeText(hello.cluster(), Hello.MAX_CLUSTER_LENGTH, "cluster name");
        ValueWire.writeMember(out, hello.member());
        out.write(extension);
        return out.toBuffer(allocator);
    }

    /**
     * Decodes a hello.
     *
     * @param buffer the input; its indices and reference count are not changed
     * @return the hello
     * @throws MalformedFrameException if the input is not a valid hello
     */
    public static Hello decode(ByteBuf buffer) {
        return decodeExtended(buffer).hello();
    }

    /** A hello and the bytes that follow it. */
    public record Extended(Hello hello, Bytes extension) {}

    /** Like {@link #decode}, but keeps the bytes that follow the hello. */
    public static Extended decodeExtended(ByteBuf buffer) {
        if (buffer.readableBytes() > MAX_HELLO_BYTES) {
            throw new MalformedFrameException(
                    "hello must have at most " + MAX_HELLO_BYTES + " bytes, but had " + buffer.readableBytes());
        }
        WireReader in = new WireReader();
        in.reset(ByteBufUtil.getBytes(buffer), 0);
        for (int shift = 24; shift >= 0; shift -= 8) {
            if (in.readByte("hello") != (MAGIC >>> shift & 0xff)) {
                throw new MalformedFrameException("not a Grapevine hello: wrong magic number");
            }
        }
        int minVersion = in.readInt(Integer.MAX_VALUE, "oldest version");
        int version = in.readInt(Integer.MAX_VALUE, "newest version");
        String cluster = in.readText(Hello.MAX_CLUSTER_LENGTH, "cluster name");
        var member = ValueWire.readMember(in);
        try {
            return new Extended(new Hello(cluster, minVersion, version, member), in.readRest());
        } catch (IllegalArgumentException e) {
            throw new MalformedFrameException("hello: " + e.getMessage(), e);
        }
    }

    /**
     * Encodes a refusal as text, because RSocket errors carry only text. Peers parse the prefix and the failure name;
     * the detail is only displayed.
     *
     * @param refusal the refusal
     * @return a line of text
     */
    public static String encodeRefusal(Refusal refusal) {
        return REFUSAL_PREFIX + refusal.failure().name() + " " + refusal.detail();
    }

    /**
     * Decodes a refusal, and never fails. Text that is missing or in another format yields {@code NOT_A_PEER}. A
     * failure name that is unknown, or that a peer cannot report, yields the retryable {@code NOT_READY}.
     *
     * @param text the message of the RSocket error
     * @return the refusal
     */
    public static Refusal decodeRefusal(@Nullable String text) {
        if (text == null || !text.startsWith(REFUSAL_PREFIX)) {
            return new Refusal(DialFailure.NOT_A_PEER, text == null ? "" : text);
        }
        String rest = text.substring(REFUSAL_PREFIX.length());
        int space = rest.indexOf(' ');
        String kind = space < 0 ? rest : rest.substring(0, space);
        return new Refusal(failureNamed(kind), space < 0 ? "" : rest.substring(space + 1));
    }

    private static DialFailure failureNamed(String name) {
        return Arrays.stream(DialFailure.values())
                .filter(failure ->
                        Refusal.isReportedByPeer(failure) && failure.name().equals(name))
                .findFirst()
                .orElse(DialFailure.NOT_READY);
    }
}
