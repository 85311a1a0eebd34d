package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactory;
import tools.jackson.databind.json.JsonMapper;

/** Encodes as the web server does. The codecs between instances differ: a browser could not parse a date's zone. */
@NullMarked
record BrowserJsonCodec(JsonMapper mapper) implements Codec<Object> {

    /** Keeps Jackson, which is optional, out of the signatures of the auto-configuration. */
    static Codec<Object> of(BeanFactory beans) {
        return new BrowserJsonCodec(beans.getBeanProvider(JsonMapper.class).getIfUnique(JsonMapper::shared));
    }

    @Override
    public String name() {
        return "browser-json";
    }

    @Override
    public Bytes encode(Object value) {
        return Bytes.wrap(mapper.writeValueAsBytes(value));
    }

    @Override
    public Object decode(Bytes bytes) {
        return mapper.readValue(bytes.toArray(), Object.class);
    }
}
