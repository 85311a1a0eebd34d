package dev.grapevine.micrometer;

import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;

/**
 * Names and tags the {@code grapevine.process} observation by OpenTelemetry's messaging conventions. Extend it to
 * change them.
 *
 * <p>Declare the subclass as a bean, or pass it to {@link MicrometerTracing}.
 *
 * <p>The keys are those of {@link PublishConvention}, with {@code process} as the operation's name and type. Spans also
 * have {@code messaging.message.id}: the sender and its sequence number.
 */
public class ProcessConvention implements ObservationConvention<ProcessContext> {

    /** Creates the default convention. */
    public ProcessConvention() {}

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof ProcessContext;
    }

    @Override
    public String getName() {
        return "grapevine.process";
    }

    @Override
    public String getContextualName(ProcessContext context) {
        return MessagingKeys.spanName(context);
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(ProcessContext context) {
        return MessagingKeys.lowCardinality(context, "process");
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(ProcessContext context) {
        return MessagingKeys.highCardinality(context, context.getError())
                .and("messaging.message.id", context.messageId());
    }
}
