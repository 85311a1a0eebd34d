package dev.grapevine.spring;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.cache.interceptor.SimpleKey;

/** Registers what {@code SpringKeys} and {@code SrvResolver} reach by reflection. */
@NullMarked
final class NativeImageHints implements RuntimeHintsRegistrar {

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        hints.reflection().registerType(SimpleKey.class, type -> type.withField("params"));
        hints.reflection()
                .registerType(
                        TypeReference.of("com.sun.jndi.dns.DnsContextFactory"),
                        MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS);
    }
}
