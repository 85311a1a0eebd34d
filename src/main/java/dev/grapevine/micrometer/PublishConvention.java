package dev.grapevine.micrometer;

import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;

/**
 * Names and tags the {@code grapevine.publish} observation by OpenTelemetry's messaging conventions. Extend it to change
 * them; see {@code docs/operations/tracing.md#names-and-keys}.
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
