package dev.grapevine.codec;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.MismatchedInputException;

/** Finds the field and type on which Jackson failed, for the log, which omits Jackson's message. */
final class JsonFaultLocator {

    private JsonFaultLocator() {}

    /** Attaches the location, such as {@code $.cards[0].number as long}, as a suppressed exception. */
    static JacksonException locate(JacksonException failure) {
        String path = failure.getPath().stream().map(JsonFaultLocator::step).collect(Collectors.joining("", "$", ""));
        Class<?> target = failure instanceof MismatchedInputException mismatch ? mismatch.getTargetType() : null;
        CodecException location = new CodecException(target == null ? path : path + " as " + target.getTypeName());
        location.setStackTrace(new StackTraceElement[0]);
        failure.addSuppressed(location);
        return failure;
    }

    /** Prints only the names of declared fields, because a map's keys and unknown properties are data. */
    private static String step(JacksonException.Reference step) {
        String property = step.getPropertyName();
        Object owner = step.from();
        if (property == null) {
            return "[" + step.getIndex() + "]";
        } else if (owner == null || owner instanceof Map) {
            return ".*";
        }
        String camelCase = property.replaceAll("[-_]", "");
        for (Class<?> type = owner instanceof Class<?> named ? named : owner.getClass();
                type != null;
                type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equalsIgnoreCase(camelCase)) {
                    return "." + field.getName();
                }
            }
        }
        return ".*";
    }
}
