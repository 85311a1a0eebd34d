package dev.grapevine.protocol.frame;

/**
 * The name of a service or a work queue. The two have separate namespaces.
 *
 * @hidden
 */
public record CallName(boolean isQueue, String name) {

    @Override
    public String toString() {
        return (isQueue ? "queue '" : "service '") + name + "'";
    }
}
