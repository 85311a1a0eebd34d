package dev.grapevine.spring.support;

import dev.grapevine.Grapevine;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.DisposableBean;

/**
 * Closes the links of a node that a closing context has detached. Spring destroys this bean after those that it created
 * later, and before those that the node was built with, such as the database of its seeds.
 */
@NullMarked
public final class DeferredStop implements DisposableBean {

    public static final String BEAN = "grapevineDeferredStop";

    private final ManagedNode node;
    private volatile boolean isDue;

    public DeferredStop(ManagedNode node) {
        this.node = node;
    }

    /** Called by the context that owns the node. A child context must not stop that of its parent. */
    public void defer() {
        isDue = true;
    }

    @Override
    public void destroy() {
        if (isDue) {
            node.step(Grapevine::stop).block();
        }
    }
}
