package dev.grapevine;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.stream.Collectors;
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

    /** Returns what a root logger at DEBUG prints, with stack traces. */
    public static String all(Runnable action) {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        root.setLevel(Level.DEBUG);
        try {
            return events(root.getName(), action).stream()
                    .map(event -> event.getFormattedMessage() + ThrowableProxyUtil.asString(event.getThrowableProxy()))
                    .collect(Collectors.joining("\n"));
        } finally {
            root.setLevel(level);
        }
    }

    public static List<String> of(String className, Runnable action) {
        return events(className, action).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private static List<ILoggingEvent> events(String className, Runnable action) {
        Logger logger = (Logger) LoggerFactory.getLogger(className);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            action.run();
        } finally {
            logger.detachAppender(lines);
        }
        return lines.list;
    }
}
