package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import dev.grapevine.bytes.Bytes;
import java.sql.Timestamp;
import java.text.SimpleDateFormat;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** The application's mapper stands for a member of the last release, which uses it unchanged. */
@NullMarked
class JsonDatesTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final ZonedDateTime MARCH = ZonedDateTime.of(2027, 3, 1, 0, 30, 0, 0, BERLIN);
    private static final String TEXT = "2027-03-01T00:30:00+01:00";

    record Invoice(OffsetDateTime placed, List<ZonedDateTime> renews, Map<ZonedDateTime, String> notes) {}

    record Slot(OffsetDateTime placed, ZonedDateTime renews) {}

    static Stream<JsonMapper> mappers() {
        return Stream.of(
                JsonMapper.shared(),
                inZone(BERLIN),
                inZone(ZoneId.of("Asia/Tokyo")),
                JsonMapper.builder()
                        .enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                        .build());
    }

    private static JsonMapper inZone(ZoneId zone) {
        return JsonMapper.builder().defaultTimeZone(TimeZone.getTimeZone(zone)).build();
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void aValueKeepsItsOffsetsAndZonesAndTheMapperReadsItAsBefore(JsonMapper mapper) {
        List<ZonedDateTime> dates = List.of(
                MARCH,
                MARCH.withZoneSameInstant(ZoneOffset.ofHours(1)),
                MARCH.withZoneSameInstant(ZoneOffset.UTC),
                MARCH.withZoneSameInstant(ZoneId.of("UTC")),
                ZonedDateTime.of(2027, 10, 31, 2, 30, 0, 1, BERLIN).withLaterOffsetAtOverlap());
        Invoice invoice = new Invoice(MARCH.toOffsetDateTime(), dates, Map.of(MARCH, "due"));
        String before = mapper.writeValueAsString(invoice);
        Codec<Invoice> codec = JsonCodec.of(mapper, Invoice.class);

        Bytes written = codec.encode(invoice);

        assertThat(codec.decode(written)).isEqualTo(invoice);
        assertThat(mapper.readValue(written.utf8(), Invoice.class).renews())
                .isEqualTo(mapper.readValue(before, Invoice.class).renews());
        assertThat(mapper.writeValueAsString(invoice)).isEqualTo(before);
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void aKeyKeepsItsBytesAlsoAfterItWasListed(JsonMapper mapper) {
        Slot slot = new Slot(MARCH.toOffsetDateTime(), MARCH);
        Codec<Slot> keys = JsonCodec.of(mapper, Slot.class).forKeys();

        Bytes stored = keys.encode(slot);

        assertThat(stored.utf8()).isEqualTo(mapper.writeValueAsString(slot));
        assertThat(keys.encode(keys.decode(stored))).isEqualTo(stored);
    }

    @Test
    void aStoredDateWithoutAZoneIsStillInTheMappersZone() {
        assertThat(JsonCodec.of(inZone(BERLIN), ZonedDateTime.class).decode(Bytes.utf8('"' + TEXT + '"')))
                .isEqualTo(MARCH);
    }

    record Stamps(Instant instant, LocalDateTime local, Date date) {}

    @Test
    @SuppressWarnings("JavaUtilDate")
    void theFormatsOfTheWebDoNotShortenADate() {
        Instant exact = MARCH.toInstant().plusNanos(123_456_789);
        Stamps stamps = new Stamps(exact, LocalDateTime.ofInstant(exact, BERLIN), Date.from(exact));
        JsonMapper mapper = JsonMapper.builder()
                .defaultDateFormat(new SimpleDateFormat("yyyy-MM-dd HH:mm:ss", Locale.ROOT))
                .enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(DateTimeFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS)
                .build();
        Codec<Stamps> codec = JsonCodec.of(mapper, Stamps.class);

        assertThat(codec.decode(codec.encode(stamps))).isEqualTo(stamps);
        assertThat(mapper.readValue(codec.encode(stamps).utf8(), Stamps.class)).isEqualTo(stamps);
    }

    @Test
    @SuppressWarnings("JavaUtilDate")
    void aTimestampKeepsItsNanoseconds() {
        Instant exact = MARCH.toInstant().plusNanos(123_456_789);
        Codec<Timestamp> codec = JsonCodec.of(Timestamp.class);
        Bytes written = codec.encode(Timestamp.from(exact));

        assertThat(codec.decode(written).toInstant()).isEqualTo(exact);
        assertThat(JsonMapper.shared().readValue(written.utf8(), Date.class).getTime())
                .isEqualTo(exact.toEpochMilli());
    }

    static final class OffsetOnly extends ValueDeserializer<ZonedDateTime> {
        @Override
        public ZonedDateTime deserialize(JsonParser in, DeserializationContext context) {
            return OffsetDateTime.parse(in.getString()).toZonedDateTime();
        }
    }

    record Own(
            @JsonFormat(pattern = "yyyy-MM-dd HH:mm XXX") ZonedDateTime pattern,
            @JsonDeserialize(using = OffsetOnly.class) ZonedDateTime custom,
            Map<String, Object> untyped) {}

    @Test
    void aDateWhoseReaderExpectsAnotherFormKeepsThatForm() {
        Own own = new Own(MARCH, MARCH, Map.of("at", MARCH));
        JsonMapper custom = JsonMapper.builder()
                .addModule(new SimpleModule().addDeserializer(ZonedDateTime.class, new OffsetOnly()))
                .build();

        assertThat(JsonCodec.of(Own.class).encode(own).utf8())
                .isEqualTo(JsonMapper.shared().writeValueAsString(own));
        assertThat(JsonCodec.of(custom, ZonedDateTime.class).encode(MARCH).utf8())
                .isEqualTo('"' + TEXT + '"');
        assertThat(JsonCodec.of(Object.class).encode(List.of(MARCH)).utf8()).isEqualTo("[\"" + TEXT + "\"]");
    }

    @ParameterizedTest
    @MethodSource("mappers")
    @SuppressWarnings("JavaUtilDate")
    void aCalendarKeepsItsOffset(JsonMapper mapper) {
        Codec<Calendar> codec = JsonCodec.of(mapper, Calendar.class);

        Calendar read = codec.decode(codec.encode(GregorianCalendar.from(MARCH)));

        assertThat(((GregorianCalendar) read)
                        .toZonedDateTime()
                        .toOffsetDateTime()
                        .toString())
                .isEqualTo(MARCH.toOffsetDateTime().toString());
    }
}
