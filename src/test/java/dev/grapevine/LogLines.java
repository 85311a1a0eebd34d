package dev.grapevine;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/** What a class writes to the log while something is done. */
public final class LogLines {

    private LogLines() {}

    /** Includes the lines at INFO, which tests normally suppress. */
    public static List<String> withInfo(String className, Runnable action) {
        Logger logger = (Logger) LoggerFactory.getLogger(className);
        Level level = logger.getLevel();
        logger.setLevel(Level.INFO);
        try {
            return of(className, action);
        } finally {
            logger.setLevel(level);
        }
    }

    public static List<String> of(String className, Runnable action) {
        Logger logger = (Logger) LoggerFactory.getLogger(className);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            action.run();
        } finally {
            logger.detachAppender(lines);
        }
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
