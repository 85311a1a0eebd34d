package dev.grapevine.storage.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Stores a record that is valid only in the original directory, not in a copy. The record includes the inode and times
 * of an empty file, the anchor, which a copy does not preserve. The record is overwritten in place, so an update needs
 * no free space. Used by one thread at a time.
 */
final class IdentityFiles {

    private static final String ANCHOR = "grapevine.id";
    private static final String RECORD = "grapevine.run";

    /** One sector, which is written atomically. */
    private static final int FILE_BYTES = 512;

    private static final int SPACERS = 64;

    /** The attributes of the anchor. The device is not among them, because it changes with a mount. */
    private record Anchor(long inode, long modified, long changed, int mode, int user, int group) {

        static Anchor of(Path file) throws IOException {
            Map<String, Object> all = Files.readAttributes(file, "unix:ino,lastModifiedTime,ctime,mode,uid,gid");
            return new Anchor(
                    number(all.get("ino")),
                    number(all.get("lastModifiedTime")),
                    number(all.get("ctime")),
                    (int) number(all.get("mode")),
                    (int) number(all.get("uid")),
                    (int) number(all.get("gid")));
        }

        private static long number(@Nullable Object attribute) throws IOException {
            if (attribute instanceof FileTime time) {
                return time.to(TimeUnit.NANOSECONDS);
            } else if (attribute instanceof Number number) {
                return number.longValue();
            }
            throw new IOException("The file system does not report the attributes of files");
        }

        static Anchor read(ByteBuffer in) {
            return new Anchor(in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getInt());
        }

        void write(ByteBuffer out) {
            out.putLong(inode).putLong(modified).putLong(changed);
            out.putInt(mode).putInt(user).putInt(group);
        }

        /**
         * A stop replaces the anchor, but a crash does not, and {@code cp -a} over it then keeps its inode and time. That
         * leaves only a change of status, which no new owner or mode explains.
         */
        boolean isOriginalOf(Anchor found, boolean isFinal) {
            boolean isOverwritten =
                    changed != found.changed && mode == found.mode && user == found.user && group == found.group;
            return inode == found.inode && modified == found.modified && (isFinal || !isOverwritten);
        }
    }

    private record Output(FileChannel channel, Anchor anchor) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Found(byte[] record, boolean isFinal) {
        static final Found NONE = new Found(new byte[0], true);
    }

    private final Path directory;
    private @Nullable Output output;

    IdentityFiles(Path directory) {
        this.directory = directory;
    }

    /** Uses no other library, because the offline command calls it. */
    Found read() {
        try {
            Path file = directory.resolve(RECORD);
            ByteBuffer in = ByteBuffer.wrap(Files.size(file) == FILE_BYTES ? Files.readAllBytes(file) : new byte[0]);
            if (in.hasRemaining() && in.getInt() == checksum(in.array())) {
                Anchor recorded = Anchor.read(in);
                boolean isFinal = in.get() == 1;
                if (recorded.isOriginalOf(Anchor.of(directory.resolve(ANCHOR)), isFinal)) {
                    int length = in.getShort();
                    return new Found(Arrays.copyOfRange(in.array(), in.position(), in.position() + length), isFinal);
                }
            }
            return Found.NONE;
        } catch (IOException | UnsupportedOperationException absentOrNotUnix) {
            return Found.NONE;
        }
    }

    private static int checksum(byte[] content) {
        return Format.checksum(content, Integer.BYTES, FILE_BYTES - Integer.BYTES);
    }

    /** Replaces the anchor and the record. The caller syncs the directory. */
    void write(byte[] record, boolean isFinal) throws IOException {
        close();
        if (!FileModes.isUnix(directory)) {
            return;
        }
        try {
            Anchor anchor = replaceAnchor();
            FileChannel channel =
                    FileModes.open(directory.resolve(RECORD), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            output = new Output(channel, anchor);
            overwrite(record, isFinal);
            channel.truncate(FILE_BYTES).force(false);
        } catch (IOException failure) {
            close();
            Files.deleteIfExists(directory.resolve(ANCHOR));
            LoggerFactory.getLogger(IdentityFiles.class)
                    .warn(
                            "Cannot record the identity of {}; the next start treats it as restored. {}",
                            directory,
                            failure.toString());
        }
    }

    /**
     * File systems such as ext4 reuse the lowest free inode, so a backup that is copied into the emptied directory can
     * get the original numbers. The spacers leave free numbers below the anchor's, which the copy takes instead.
     */
    private Anchor replaceAnchor() throws IOException {
        Path anchor = directory.resolve(ANCHOR);
        try {
            for (int i = 0; i <= SPACERS; i++) {
                Files.deleteIfExists(spacer(i));
                FileModes.createEmpty(spacer(i));
            }
            FileModes.share(spacer(SPACERS), FileModes.GROUP_READ); // not writable, so that an fsGroup changes the mode
            Files.move(spacer(SPACERS), anchor, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            for (int i = 0; i <= SPACERS; i++) {
                Files.deleteIfExists(spacer(i));
            }
        }
        return Anchor.of(anchor);
    }

    private Path spacer(int index) {
        return directory.resolve(ANCHOR + "." + index + FileName.TEMPORARY);
    }

    /** Overwrites the record without a sync, unless it could not be written. */
    void overwrite(byte[] record, boolean isFinal) throws IOException {
        if (output != null) {
            ByteBuffer out = ByteBuffer.allocate(FILE_BYTES).position(Integer.BYTES);
            output.anchor.write(out);
            out.put((byte) (isFinal ? 1 : 0)).putShort((short) record.length).put(record);
            out.putInt(0, checksum(out.array())).clear();
            while (out.hasRemaining()) {
                output.channel.write(out, out.position());
            }
        }
    }

    void close() throws IOException {
        Output open = output;
        output = null;
        if (open != null) {
            open.channel.close();
        }
    }
}
