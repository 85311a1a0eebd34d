package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.request.RequestService;
import org.jspecify.annotations.NullMarked;

/** Calls for test programs that also run on a released jar, in which the same source has another signature. */
@NullMarked
public final class AnyRelease {

    private AnyRelease() {}

    /** Opens a service of strings. In 0.9.0, the method returns a subtype. */
    @SuppressWarnings("unchecked")
    public static RequestService<String, String> service(Grapevine node, String name) {
        try {
            return (RequestService<String, String>) Grapevine.class
                    .getMethod("service", String.class, Codec.class, Codec.class)
                    .invoke(node, name, Codecs.utf8(), Codecs.utf8());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
