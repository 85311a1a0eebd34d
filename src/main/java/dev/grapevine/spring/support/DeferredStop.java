package dev.grapevine.spring.support;

import dev.grapevine.Grapevine;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactoryInitializer;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Completes the stop of a node that a closing context has detached, so that the changes of destroy methods reach the
 * other instances' caches. Spring creates an initializer before the application's beans, and so destroys it after them.
 * What the node was built with, such as the database of its seeds, is older still.
 */
@NullMarked
public final class DeferredStop implements BeanFactoryInitializer<ListableBeanFactory>, DisposableBean {

    /** The name that Spring gives to an imported class. */
    public static final String BEAN = "dev.grapevine.spring.support.DeferredStop";

    private final ManagedNode node;
    private volatile boolean isDue;

    public DeferredStop(ManagedNode node) {
        this.node = node;
    }

    @Override
    public void initialize(ListableBeanFactory beans) {}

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
