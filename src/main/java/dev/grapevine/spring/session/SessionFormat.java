package dev.grapevine.spring.session;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.spring.session.StoredSession.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The stored format of a {@link SessionFamily}, as {@code docs/internals/storage-format.md#http-sessions} defines it. */
final class SessionFormat implements Codec<SessionFamily> {

    private static final int VERSION = 1;
    private static final int ABSENT = -1;

    @Override
    public String name() {
        return "spring-session";
    }

    @Override
    public Bytes encode(SessionFamily family) {
        BytesWriter out = new BytesWriter((int) family.weight()).writeByte(VERSION);
        out.writeInt(family.logouts()).writeInt(family.generation()).writeLong(family.deletedUntil());
        out.writeByte(family.sessions().size());
        for (StoredSession session : family.sessions()) {
            out.writeSized(Bytes.utf8(session.id()))
                    .writeLong(session.created())
                    .writeLong(session.accessed());
            out.writeInt(session.fields().size());
            session.fields().forEach((name, field) -> {
                out.writeSized(Bytes.utf8(name)).writeLong(field.timestamp());
                Bytes value = field.value();
                if (value == null) {
                    out.writeInt(ABSENT);
                } else {
                    out.writeSized(value);
                }
            });
        }
        return out.toBytes();
    }

    @Override
    public SessionFamily decode(Bytes bytes) {
        ByteBuffer in = bytes.asByteBuffer().slice();
        int version = in.get();
        if (version != VERSION) {
            throw new CodecException("The session has format " + version + ", but this release reads " + VERSION);
        }
        int logouts = in.getInt();
        int generation = in.getInt();
        long deletedUntil = in.getLong();
        List<StoredSession> sessions = new ArrayList<>(1);
        for (int left = in.get() & 0xff; left > 0; left--) {
            sessions.add(readSession(bytes, in));
        }
        return new SessionFamily(logouts, generation, sessions, deletedUntil);
    }

    private static StoredSession readSession(Bytes bytes, ByteBuffer in) {
        String id = readText(bytes, in);
        long created = in.getLong();
        long accessed = in.getLong();
        SortedMap<String, Field> fields = new TreeMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            fields.put(readText(bytes, in), new Field(in.getLong(), read(bytes, in)));
        }
        StoredSession session = new StoredSession(id, created, accessed, fields);
        long unused = session.timeout(); // refuses a malformed one here, rather than in a request
        return session;
    }

    private static String readText(Bytes bytes, ByteBuffer in) {
        return Objects.requireNonNull(read(bytes, in), "A name is missing").utf8();
    }

    private static @Nullable Bytes read(Bytes bytes, ByteBuffer in) {
        int length = in.getInt();
        if (length == ABSENT) {
            return null;
        }
        Bytes value = bytes.slice(in.position(), length);
        in.position(in.position() + length);
        return value;
    }
}
