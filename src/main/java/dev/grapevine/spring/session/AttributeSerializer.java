package dev.grapevine.spring.session;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.FilterInfo;
import java.io.ObjectInputFilter.Status;
import java.io.ObjectInputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.serializer.DefaultSerializer;

/** Java serialization that reads only allow-listed classes. */
final class AttributeSerializer implements Codec<Object> {

    /** The excluded package has a class that looks up JNDI names when it is read. */
    private static final String FRAMEWORKS = "!org.springframework.transaction.jta.*;"
            + "org.springframework.**;jakarta.servlet.http.Cookie;com.nimbusds.**;net.minidev.json.*;kotlin.collections.**;"
            + "java.lang.*;java.util.**;java.time.**;java.math.*;java.sql.*;java.net.URI;java.net.URL;java.net.Inet*;"
            + "java.security.cert.*;sun.security.x509.X509CertImpl;sun.util.calendar.*;javax.naming.ldap.LdapName";

    private static final int MAX_DEPTH = 200;

    private final ObjectInputFilter allowed;
    private final @Nullable ClassLoader loader;

    /**
     * @param patterns further patterns in the syntax of {@code jdk.serialFilter}, which take precedence
     * @param packages the application's packages
     */
    AttributeSerializer(List<String> patterns, List<String> packages, @Nullable ClassLoader loader) {
        this.allowed = ObjectInputFilter.Config.createFilter(
                Stream.of(patterns.stream(), packages.stream().map(name -> name + ".**"), Stream.of(FRAMEWORKS))
                        .flatMap(stream -> stream)
                        .collect(Collectors.joining(";")));
        this.loader = loader;
    }

    @Override
    public String name() {
        return "java-serialization";
    }

    @Override
    public Bytes encode(Object value) {
        try {
            return Bytes.wrap(new DefaultSerializer().serializeToByteArray(value));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public Object decode(Bytes bytes) {
        try (ObjectInputStream in =
                new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes.toArray()), loader)) {
            ObjectInputFilter own = info -> check(info, bytes.length());
            in.setObjectInputFilter(ObjectInputFilter.merge(own, in.getObjectInputFilter()));
            return in.readObject();
        } catch (IOException | ClassNotFoundException | LinkageError failure) {
            throw new IllegalArgumentException(
                    NestedExceptionUtils.getMostSpecificCause(failure).toString(), failure);
        }
    }

    private Status check(FilterInfo info, int streamLength) {
        // An element takes at least a byte, and a hash table has up to eight slots for each.
        if (info.depth() > MAX_DEPTH || info.arrayLength() > 8L * streamLength) {
            throw new IllegalArgumentException("it is nested over " + MAX_DEPTH + " deep, or its length is corrupt");
        }
        Class<?> type = info.serialClass();
        Status status = allowed.checkInput(info);
        // Spring Security stores the exception of a failed login, with any cause.
        boolean isHarmless = type == null || type.isArray() || type.isEnum() || Throwable.class.isAssignableFrom(type);
        if (status == Status.ALLOWED || (status == Status.UNDECIDED && isHarmless)) {
            return Status.ALLOWED;
        }
        // The stream keeps an exception as the cause of its refusal, whereas REJECTED names no class.
        throw new IllegalArgumentException(
                type + " is not allowed in a session. List it in grapevine.sessions.allowed-classes");
    }
}
