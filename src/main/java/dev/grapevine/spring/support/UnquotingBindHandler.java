package dev.grapevine.spring.support;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.Environment;

/** Binds {@code grapevine.*} properties of every type without {@linkplain PropertyText surrounding quotes}. */
@NullMarked
public final class UnquotingBindHandler extends AbstractBindHandler {

    /** Free text, which may end in a quote. */
    private static final ConfigurationPropertyName METADATA = ConfigurationPropertyName.of("grapevine.metadata");

    private final Environment environment;
    private boolean isOurs;

    /** Decorates the handler with which Spring binds one {@code @ConfigurationProperties} bean. */
    public UnquotingBindHandler(BindHandler parent, Environment environment) {
        super(parent);
        this.environment = environment;
    }

    /** Binds a property for a condition, which runs before any {@code @ConfigurationProperties} bean exists. */
    public static <T> BindResult<T> bind(Environment environment, String name, Class<T> type) {
        return binder(environment, type).bind(name, type);
    }

    private static Binder binder(Environment environment, Class<?> type) {
        PlaceholdersResolver placeholders = new PropertySourcesPlaceholdersResolver(environment);
        return new Binder(
                ConfigurationPropertySources.get(environment),
                value -> unquote(placeholders.resolvePlaceholders(value), type));
    }

    /** The application's own beans are left alone, even if they use the same prefix. */
    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        if (context.getDepth() == 0) {
            isOurs = target.getType().toClass().getName().startsWith("dev.grapevine.spring.");
        }
        return super.onStart(name, target, context);
    }

    @Override
    public @Nullable Object onSuccess(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        Object value = isOurs && !METADATA.isAncestorOf(name) ? unquote(result, String.class) : result;
        return value == null ? null : super.onSuccess(name, target, context, value);
    }

    /** A handler cannot change a value before its conversion, so one that is not text is bound again. */
    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (!isOurs || !(error instanceof ConversionFailedException)) {
            return super.onFailure(name, target, context, error);
        }
        Object value;
        try {
            value = binder(environment, target.getType().toClass())
                    .bind(name, target)
                    .orElse(null);
        } catch (BindException stillInvalid) {
            return super.onFailure(name, target, context, error);
        }
        return value == null ? null : super.onSuccess(name, target, context, value); // empty quotes mean unset
    }

    private static @Nullable Object unquote(@Nullable Object value, Class<?> type) {
        if (value instanceof List<?> list) {
            return list.stream().map(entry -> unquote(entry, type)).collect(Collectors.toCollection(ArrayList::new));
        }
        return value instanceof String text ? PropertyText.value(text, type) : value;
    }
}
