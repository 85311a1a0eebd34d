package dev.grapevine.spring.event;

import dev.grapevine.membership.Origin;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.ResolvableType;

/**
 * Wraps an event that another instance has published.
 *
 * <p>Listeners of the payload's type receive it unwrapped. A listener of {@code RemoteEvent<PriceChanged>} receives
 * only remote events, together with their origin.
 *
 * @param <T> the type of the event
 */
public final class RemoteEvent<T> extends PayloadApplicationEvent<T> {

    private static final long serialVersionUID = 1L;

    private final transient Origin origin;

    RemoteEvent(Object source, T payload, ResolvableType type, Origin origin) {
        super(source, payload, type);
        this.origin = origin;
    }

    /**
     * Returns the member that published the event.
     *
     * @return the member's id and epoch; {@code Grapevine.members()} has its name, unless it has since departed
     */
    public Origin getOrigin() {
        return origin;
    }
}
