package dev.grapevine.internal;

/** Prevents log injection: untrusted text, such as a peer's description of itself, cannot start a log line. */
public final class LogSanitizer {

    private LogSanitizer() {}

    /**
     * Returns the text without control characters.
     *
     * @param text untrusted text, typically received from the network
     * @return the text with a question mark in place of each control, format, line separator, paragraph separator,
     *     private-use, unpaired surrogate or unassigned character
     */
    public static String sanitize(String text) {
        StringBuilder printable = new StringBuilder(text.length());
        text.codePoints().map(c -> isPrintable(c) ? c : '?').forEach(printable::appendCodePoint);
        return printable.toString();
    }

    private static boolean isPrintable(int c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.PRIVATE_USE,
                    Character.SURROGATE,
                    Character.UNASSIGNED -> false;
            default -> true;
        };
    }
}
