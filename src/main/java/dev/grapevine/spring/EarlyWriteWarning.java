package dev.grapevine.spring;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.GrapevineObserver;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once of writes during the creation of beans. A removal leaves no timestamp against which they could lose. */
@NullMarked
final class EarlyWriteWarning implements GrapevineObserver {

    private static final Logger log = LoggerFactory.getLogger(EarlyWriteWarning.class);

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    @Override
    public void writtenBeforeStart(String store) {
        if (hasWarned.compareAndSet(false, true)) {
            log.warn(
                    "'{}' was written before Grapevine started, as from a constructor or @PostConstruct. Such a write can"
                            + " undo a removal that a running instance makes meanwhile. Write from an ApplicationRunner",
                    LogSanitizer.sanitize(store));
        }
    }
}
