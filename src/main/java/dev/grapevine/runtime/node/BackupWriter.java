package dev.grapevine.runtime.node;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.log.BackupDirectory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** Captures the stores between two steps of the core, and writes them on a lifecycle thread. */
public final class BackupWriter {

    private static final Logger log = LoggerFactory.getLogger(BackupWriter.class);

    private final NodeComponents node;

    /** One at a time, because a backup occupies a thread and keeps an old version of the state in the heap. */
    private final AtomicBoolean isWriting = new AtomicBoolean();

    public BackupWriter(NodeComponents node) {
        this.node = node;
    }

    public Mono<Void> write(Path directory) {
        return Mono.defer(() -> {
            List<StoredState> stores = new ArrayList<>();
            AtomicInteger salt = new AtomicInteger();
            return node.status()
                    .onEventLoop(bound -> Mono.fromRunnable(() -> {
                        stores.addAll(node.storage().capture());
                        salt.set(node.config().environment().random().nextInt());
                    }))
                    .then(Mono.fromRunnable(() -> write(directory, stores, salt.get())));
        });
    }

    private void write(Path directory, List<StoredState> stores, int salt) {
        if (isWriting.getAndSet(true)) {
            throw new IllegalStateException(
                    "Cannot write a backup to " + directory + ": another one is being written. Retry when it is done");
        }
        try {
            stores.removeIf(BackupWriter::isPresence);
            long bytes = BackupDirectory.write(
                    directory, node.config().cluster(), node.self().member().origin(), stores, salt);
            log.info("{}: wrote a backup of {} bytes to {}", node.log().node(), bytes, directory);
        } finally {
            isWriting.set(false);
        }
    }

    /** Only a core with storage leaves presence out of its capture. */
    private static boolean isPresence(StoredState store) {
        SortedTree<Siblings> entries = store.state().entries();
        return TypedValue.isTyped(store.store())
                && entries.size() > 0
                && TypedValue.isPresence(entries.at(0).getValue().winner().value());
    }
}
