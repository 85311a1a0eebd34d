package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.request.RequestService;
import org.jspecify.annotations.NullMarked;

/** Calls for test programs that also run on a released jar, in which the same source has another signature. */
@NullMarked
public final class AnyRelease {

    private AnyRelease() {}

    /** Lets a node go beyond loopback without credentials, which is the default of 0.9.0. */
    public static GrapevineBuilder trustingItsNetwork(GrapevineBuilder builder) {
        try {
            return builder.trustedNetwork(true);
        } catch (NoSuchMethodError released) {
            return builder;
        }
    }

    /** Opens a service with one codec. In 0.9.0, the method returns a subtype. */
    @SuppressWarnings("unchecked")
    public static <T> RequestService<T, T> service(Grapevine node, String name, Codec<T> codec) {
        try {
            return (RequestService<T, T>) Grapevine.class
                    .getMethod("service", String.class, Codec.class, Codec.class)
                    .invoke(node, name, codec, codec);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
