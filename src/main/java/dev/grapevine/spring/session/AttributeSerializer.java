package dev.grapevine.spring.session;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.FilterInfo;
import java.io.ObjectInputFilter.Status;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;

/**
 * Java serialization that reads only allow-listed classes. The list covers the classes that the bytes name, so that the
 * writer knows them all. What those resolve to, such as a provider's key or a lambda, passes unless it is excluded.
 */
final class AttributeSerializer implements Codec<Object> {

    /** The excluded package looks up JNDI names when it is read. Jackson's other node classes can call getters. */
    private static final String DEFAULTS = """
            !org.springframework.transaction.jta.* org.springframework.** jakarta.** com.nimbusds.** net.minidev.json.*
            java.lang.* java.lang.reflect.Proxy java.lang.invoke.SerializedLambda java.util.** java.time.** java.math.*
            java.text.* java.sql.* java.io.File java.net.URI java.net.URL java.net.Inet* sun.util.* sun.util.calendar.*
            java.awt.Color java.awt.Dimension java.awt.Point java.awt.Rectangle java.awt.geom.* javax.crypto.spec.*
            java.security.KeyPair java.security.KeyRep java.security.cert.* sun.security.x509.X509CertImpl
            javax.security.auth.** com.sun.security.auth.* javax.naming.ldap.LdapName javax.naming.ldap.Rdn
            javax.naming.directory.BasicAttribute* javax.xml.namespace.* com.sun.org.apache.xerces.internal.jaxp.datatype.*
            kotlin.* kotlin.collections.** kotlin.enums.* kotlin.jvm.internal.Lambda kotlin.random.*
            kotlin.text.* kotlin.time.* kotlin.uuid.* org.hibernate.collection.spi.* org.hibernate.proxy.**
            com.google.common.collect.* com.google.common.primitives.* com.google.common.base.Absent
            com.google.common.base.Optional com.google.common.base.Present javax.sql.rowset.serial.SerialBlob
            com.fasterxml.jackson.databind.node.NodeSerialization tools.jackson.databind.node.NodeSerialization
            java.net.SocketAddress reactor.util.function.* java.beans.PropertyChangeSupport org.slf4j.**
            ch.qos.logback.classic.Logger org.apache.catalina.util.ParameterMap org.apache.catalina.realm.GenericPrincipal*""";

    /** A link between two entities takes up to four levels. A thread's default stack holds little more. */
    private static final int MAX_DEPTH = 500;

    private static final int MAX_NAMED = 100;

    private record Query(Class<?> serialClass, long arrayLength, long depth, long references, long streamBytes)
            implements FilterInfo {}

    private final List<String> patterns;
    private final ObjectInputFilter allowed;
    private final @Nullable ClassLoader loader;
    private final ClassValue<Status> statuses = new ClassValue<>() {
        @Override
        protected Status computeValue(Class<?> type) {
            Status listed = allowed.checkInput(new Query(type, -1, 0, 0, 0));
            boolean isHarmless = type.isArray() || type.isEnum() || type.isInterface() || type.isPrimitive();
            // Spring Security stores the exception of a failed login, with any cause.
            boolean isException = Throwable.class.isAssignableFrom(type);
            return listed == Status.UNDECIDED && (isHarmless || isException) ? Status.ALLOWED : listed;
        }
    };

    /**
     * @param patterns further patterns in the syntax of {@code jdk.serialFilter}, which take precedence
     * @param packages the application's packages
     */
    AttributeSerializer(List<String> patterns, List<String> packages, @Nullable ClassLoader loader) {
        this.patterns = patterns;
        String own = packages.stream().map(name -> ";" + name + ".**").collect(Collectors.joining());
        this.allowed = ObjectInputFilter.Config.createFilter(
                String.join(";", patterns) + ";" + DEFAULTS.replaceAll("\\s", ";") + own);
        this.loader = loader;
    }

    @Override
    public String name() {
        return "java-serialization";
    }

    @Override
    public Bytes encode(Object value) {
        Collection<String> missing = new TreeSet<>();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(1024);
        try (ObjectOutputStream out = new ObjectOutputStream(bytes) {
            @Override
            protected void annotateClass(Class<?> type) {
                if (statuses.get(type) == Status.UNDECIDED) {
                    missing.add(type.getName());
                }
            }
        }) {
            out.writeObject(value);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (StackOverflowError tooDeep) { // the stream has no hook that tells its depth
            throw new CodecException("it is nested too deep to be written. The limit is " + MAX_DEPTH);
        }
        // The application cannot choose what the exception of a failed login contains.
        if (!missing.isEmpty() && !(value instanceof Throwable)) {
            throw refusal(missing);
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    @Override
    public Object decode(Bytes bytes) {
        try (ObjectInputStream in =
                new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes.toArray()), loader) {
                    @Override
                    protected Class<?> resolveClass(ObjectStreamClass named)
                            throws IOException, ClassNotFoundException {
                        Class<?> type = super.resolveClass(named);
                        if (statuses.get(type) == Status.UNDECIDED) {
                            throw refusal(List.of(type.getName()));
                        }
                        return type;
                    }
                }) {
            ObjectInputFilter own = info -> check(info, bytes.length());
            in.setObjectInputFilter(ObjectInputFilter.merge(own, in.getObjectInputFilter()));
            return in.readObject();
        } catch (ClassNotFoundException missing) {
            throw new CodecException(missing.toString());
        } catch (IOException | LinkageError failure) {
            throw CodecException.redact(failure);
        } catch (StackOverflowError tooDeep) {
            throw new CodecException("it is nested too deep for the stack of this thread");
        }
    }

    private Status check(FilterInfo info, int streamLength) {
        // An element takes at least a byte, and a hash table has up to eight slots for each.
        if (info.depth() > MAX_DEPTH || info.arrayLength() > 8L * streamLength) {
            throw new CodecException("it is nested over " + MAX_DEPTH + " deep, or its length is corrupt");
        }
        Class<?> type = info.serialClass();
        if (type != null && statuses.get(type) == Status.REJECTED) {
            // The stream keeps an exception as the cause of its refusal, whereas REJECTED names no class.
            throw new CodecException(
                    type + " is excluded from sessions, unless it comes first in grapevine.sessions.allowed-classes");
        }
        return Status.ALLOWED;
    }

    private IllegalArgumentException refusal(Collection<String> missing) {
        Stream<String> line = Stream.concat(patterns.stream(), missing.stream().limit(MAX_NAMED));
        return new CodecException("it holds classes that are not allowed in a session. To allow "
                + (missing.size() > MAX_NAMED ? MAX_NAMED + " of the " + missing.size() : "them")
                + ", set grapevine.sessions.allowed-classes=" + line.collect(Collectors.joining(",")));
    }
}
