package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.jspecify.annotations.NullMarked;

/** Gives the tests of other packages what the Actuator's endpoint shows of a node. */
@NullMarked
public final class EndpointView {

    private EndpointView() {}

    public static String of(Grapevine node) {
        return new GrapevineEndpoint(node).view().toString();
    }
}
