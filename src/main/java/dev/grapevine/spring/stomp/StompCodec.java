package dev.grapevine.spring.stomp;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.CodecException;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.MimeType;

/** The format of messages and sessions: a version byte, then fields with their lengths. Later fields are skipped. */
final class StompCodec {

    private static final byte VERSION = 1;

    private StompCodec() {}

    /** Encodes a message for the given session only, or for all. */
    static Bytes encode(Message<?> message, String destination, @Nullable String session) {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.wrap(message);
        List<String> pairs = new ArrayList<>();
        headers.toNativeHeaderMap().forEach((name, all) -> all.forEach(value -> pairs.addAll(List.of(name, value))));
        String type = Objects.toString(headers.getContentType(), "");
        Bytes address = texts(List.of(destination, Objects.toString(session, ""), type));
        return join(List.of(address, texts(pairs), Bytes.wrap((byte[]) message.getPayload())));
    }

    static Message<byte[]> decode(Bytes bytes) {
        List<Bytes> fields = split(bytes, 3);
        List<String> address = split(fields.get(0), 3).stream().map(Bytes::utf8).toList();
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setDestination(address.get(0));
        headers.setSessionId(address.get(1).isEmpty() ? null : address.get(1));
        headers.setHeader("contentType", address.get(2).isEmpty() ? null : MimeType.valueOf(address.get(2)));
        readPairs(fields.get(1), headers::addNativeHeader);
        return MessageBuilder.createMessage(fields.get(2).toArray(), headers.getMessageHeaders());
    }

    static Bytes texts(List<String> texts) {
        return join(texts.stream().map(Bytes::utf8).toList());
    }

    static void readPairs(Bytes bytes, BiConsumer<String, String> reader) {
        List<Bytes> fields = split(bytes, 0);
        for (int i = 1; i < fields.size(); i += 2) {
            reader.accept(fields.get(i - 1).utf8(), fields.get(i).utf8());
        }
    }

    static Bytes join(List<Bytes> fields) {
        BytesWriter out = new BytesWriter().writeByte(VERSION);
        fields.forEach(out::writeSized);
        return out.toBytes();
    }

    static List<Bytes> split(Bytes bytes, int required) {
        ByteBuffer in = bytes.asByteBuffer().slice();
        if (!in.hasRemaining() || in.get() != VERSION) {
            throw new CodecException("The format version is not " + VERSION);
        }
        List<Bytes> fields = new ArrayList<>();
        while (in.hasRemaining() || fields.size() < required) {
            int length = in.remaining() < 4 ? -1 : in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw new CodecException("Field " + fields.size() + " is truncated");
            }
            fields.add(bytes.slice(in.position(), length));
            in.position(in.position() + length);
        }
        return fields;
    }
}
