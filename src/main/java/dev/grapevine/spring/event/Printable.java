package dev.grapevine.spring.event;

/** Sanitizes untrusted text for logging, so that it cannot start a new log line. */
final class Printable {

    private Printable() {}

    static String of(String text) {
        return text.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
    }
}
