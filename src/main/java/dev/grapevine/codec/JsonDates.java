package dev.grapevine.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Calendar;
import java.util.Date;
import java.util.TimeZone;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ext.javatime.ser.key.ZonedDateTimeKeySerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdScalarSerializer;
import tools.jackson.databind.util.StdDateFormat;

/**
 * Keeps the offset, zone and precision of dates, in a form that the application's own mapper also reads. A date with a format or
 * deserializer of its own is written as before, which Jackson's {@code WRITE_DATES_WITH_ZONE_ID} would not do.
 */
@NullMarked
final class JsonDates {

    /** The attribute of a writer whose dates are all read as strings, which therefore keep their form. */
    static final Object UNTYPED = new Object();

    private static final String SAMPLE = "2001-02-03T04:05:06.007Z";

    private JsonDates() {}

    static void configure(JsonMapper.Builder builder, JsonMapper plain) {
        SerializationConfig config = plain.serializationConfig();
        ZoneId context =
                config.hasExplicitTimeZone() ? config.getTimeZone().toZoneId().normalized() : null;
        builder.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .addModule(new SimpleModule(JsonDates.class.getName())
                        .setSerializerModifier(new Writers(plain))
                        .setDeserializerModifier(new Readers(context)));
    }

    /** By name, because the module {@code java.sql} may be absent. */
    private static boolean isTimestamp(Class<?> type) {
        return type.getName().equals("java.sql.Timestamp");
    }

    static boolean isUntyped(JavaType type) {
        return type.hasContentType() ? isUntyped(type.getContentType()) : type.isJavaLangObject();
    }

    private static final class Writers extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        private final JsonMapper plain;

        Writers(JsonMapper plain) {
            this.plain = plain;
        }

        private boolean reads(Class<?> type, Object sample) {
            try {
                return plain.readValue(plain.writeValueAsBytes(sample), type) != null;
            } catch (RuntimeException hasAnotherFormat) {
                return false;
            }
        }

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
            Class<?> type = bean.getBeanClass();
            if (type == OffsetDateTime.class && reads(type, SAMPLE)) {
                return new Writer<>(OffsetDateTime.class, serializer, DateTimeFormatter.ISO_OFFSET_DATE_TIME::format);
            } else if (type == ZonedDateTime.class && reads(type, SAMPLE + "[UTC]")) {
                return new Writer<>(ZonedDateTime.class, serializer, this::zoned);
            } else if (type == Instant.class && reads(type, SAMPLE)) {
                return new Writer<>(Instant.class, serializer, Instant::toString);
            } else if (type == LocalDateTime.class && reads(type, SAMPLE.replace("Z", ""))) {
                return new Writer<>(LocalDateTime.class, serializer, DateTimeFormatter.ISO_LOCAL_DATE_TIME::format);
            } else if (isTimestamp(type) && config.getDateFormat() instanceof StdDateFormat && reads(type, SAMPLE)) {
                return new Writer<>(
                        Date.class, serializer, date -> date.toInstant().toString());
            } else if ((type == Date.class || isTimestamp(type))
                    && !(config.getDateFormat() instanceof StdDateFormat)
                    && reads(type, 0)) {
                return new Writer<>(Date.class, serializer, Date::getTime); // a pattern may drop the milliseconds
            } else if (Calendar.class.isAssignableFrom(type)
                    && config.getDateFormat() instanceof StdDateFormat
                    && reads(Calendar.class, SAMPLE)) {
                return new Writer<>(Calendar.class, serializer, Writers::calendar);
            }
            return serializer;
        }

        /** With a context zone, an offset is repeated as the zone, because {@link Reader} would assume that one. */
        private String zoned(ZonedDateTime date) {
            String text = DateTimeFormatter.ISO_ZONED_DATE_TIME.format(date);
            return plain.serializationConfig().hasExplicitTimeZone() && date.getZone() instanceof ZoneOffset
                    ? text + "[" + date.getZone() + "]"
                    : text;
        }

        /** The format of a calendar has no place for its zone's id. */
        private static String calendar(Calendar date) {
            return new StdDateFormat().withTimeZone(date.getTimeZone()).format(date.getTime());
        }

        @Override
        public ValueSerializer<?> modifyKeySerializer(
                SerializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            return !(serializer instanceof ZonedDateTimeKeySerializer) || !reads(ZonedDateTime.class, SAMPLE + "[UTC]")
                    ? serializer
                    : new ValueSerializer<ZonedDateTime>() {
                        @Override
                        public void serialize(ZonedDateTime date, JsonGenerator out, SerializationContext context) {
                            out.writeName(DateTimeFormatter.ISO_ZONED_DATE_TIME.format(date));
                        }
                    };
        }
    }

    private static final class Writer<T> extends StdScalarSerializer<T> {
        private final ValueSerializer<T> original;
        private final Function<T, Object> format;

        @SuppressWarnings("unchecked")
        Writer(Class<T> type, ValueSerializer<?> original, Function<T, Object> format) {
            super(type);
            this.original = (ValueSerializer<T>) original;
            this.format = format;
        }

        @Override
        public void serialize(T date, JsonGenerator out, SerializationContext context) {
            if (context.getAttribute(UNTYPED) != null) {
                original.serialize(date, out, context);
            } else {
                context.writeValue(out, format.apply(date));
            }
        }

        @Override
        public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty property) {
            JsonFormat.Value own = findFormatOverrides(context, property, handledType());
            boolean keepsForm = own.hasPattern()
                    || own.hasTimeZone()
                    || own.getShape().isNumeric()
                    || (property != null
                            && (isUntyped(property.getType())
                                    || property.getAnnotation(JsonDeserialize.class) != null));
            return keepsForm ? original.createContextual(context, property) : this;
        }
    }

    private static final class Readers extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        private final @Nullable ZoneId context;

        Readers(@Nullable ZoneId context) {
            this.context = context;
        }

        @Override
        public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
            boolean isIncomplete = Calendar.class.isAssignableFrom(bean.getBeanClass())
                    || isTimestamp(bean.getBeanClass())
                    || (bean.getBeanClass() == ZonedDateTime.class && context != null);
            return isIncomplete ? new Reader(deserializer, context) : deserializer;
        }
    }

    /** Adds what Jackson drops. A date without a zone's id, as in a key, gets the mapper's zone if that has its offset. */
    private static final class Reader extends DelegatingDeserializer {
        private final @Nullable ZoneId context;

        Reader(ValueDeserializer<?> delegate, @Nullable ZoneId context) {
            super(delegate);
            this.context = context;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new Reader(delegate, context);
        }

        @Override
        public @Nullable Object deserialize(JsonParser in, DeserializationContext reading) {
            String text = in.hasToken(JsonToken.VALUE_STRING) ? in.getString() : "";
            Object value = super.deserialize(in, reading);
            if (value instanceof ZonedDateTime date && context != null && !text.endsWith("]")) {
                ZonedDateTime local = date.withZoneSameInstant(context);
                return local.getOffset().equals(date.getOffset()) ? local : date;
            } else if (value instanceof Calendar || value instanceof Date) {
                complete(value, text);
            }
            return value;
        }

        private static void complete(Object value, String text) {
            try {
                OffsetDateTime written = OffsetDateTime.parse(text);
                if (!(value instanceof Calendar date)) {
                    ((Timestamp) value).setNanos(written.getNano());
                } else if (date.getTimeZone().getOffset(date.getTimeInMillis())
                        != written.getOffset().getTotalSeconds() * 1000) {
                    date.setTimeZone(TimeZone.getTimeZone(written.getOffset()));
                }
            } catch (DateTimeParseException hasAnotherFormat) {
                // it stays as Jackson has read it
            }
        }
    }
}
