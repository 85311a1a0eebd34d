package dev.grapevine.micrometer;

import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;

/**
 * Names and tags the {@code grapevine.publish} observation by OpenTelemetry's messaging conventions. Extend it to
 * change them.
 *
 * <p>Declare the subclass as a bean, or pass it to {@link MicrometerTracing}.
 *
 * <p>These keys tag both spans and meters:
 *
 * <ul>
 *   <li>{@code messaging.system}: {@code grapevine}
 *   <li>{@code messaging.operation.name}: {@code publish}, {@code request}, {@code send} or {@code create}
 *   <li>{@code messaging.operation.type}: {@code send} or {@code create}
 *   <li>{@code messaging.destination.name}: the name, or {@code other} beyond the limit of tagged names. Span names use
 *       the same value
 *   <li>{@code grapevine.destination.kind}: {@code topic}, {@code service} or {@code queue}
 *   <li>{@code grapevine.outcome}: {@code success}, {@code error} or {@code cancelled}, and {@code unknown} while in
 *       progress
 * </ul>
 *
 * <p>Only spans have {@code grapevine.destination}, which is always the real name, and {@code error.type}, the class of
 * the error.
 */
public class PublishConvention implements ObservationConvention<PublishContext> {

    /** Creates the default convention. */
    public PublishConvention() {}

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof PublishContext;
    }

    @Override
    public String getName() {
        return "grapevine.publish";
    }

    @Override
    public String getContextualName(PublishContext context) {
        return MessagingKeys.spanName(context);
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(PublishContext context) {
        return MessagingKeys.lowCardinality(context, context.operation().equals("create") ? "create" : "send");
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(PublishContext context) {
        return MessagingKeys.highCardinality(context, context.getError());
    }
}
