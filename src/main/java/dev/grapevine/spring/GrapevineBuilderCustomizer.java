package dev.grapevine.spring;

import dev.grapevine.GrapevineBuilder;

/**
 * A callback that customizes the node's builder after the properties have been applied. Beans of this type are called
 * in bean order.
 */
@FunctionalInterface
public interface GrapevineBuilderCustomizer {

    /**
     * Customizes the builder.
     *
     * @param builder the builder, with all properties applied
     */
    void customize(GrapevineBuilder builder);
}
