package dev.grapevine.spring.cache;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Resolves the caches of every caching annotation as Spring would, and wraps the named ones in an
 * {@link OperationCache}. Spring has no hook around a resolver or manager that an annotation names, so each operation
 * is copied with this resolver in their place.
 */
final class OperationResolver implements CacheResolver {

    static final String BEAN = "grapevineCacheResolver";

    private static final AtomicInteger COPIES = new AtomicInteger();

    private record Route(CacheOperation original, SingletonSupplier<CacheResolver> resolver) {}

    private final BeanFactory beans;
    private final Supplier<NamedCaches> named;
    private final Map<CacheOperation, Route> routes = new ConcurrentHashMap<>();

    OperationResolver(BeanFactory beans, Supplier<NamedCaches> named) {
        this.beans = beans;
        this.named = named;
    }

    /** Routes the operations of an aspect through this resolver. */
    void install(CacheAspectSupport aspect) {
        uninstall(aspect);
        aspect.setCacheOperationSource(new RoutingSource(aspect));
    }

    /** AspectJ's aspect is a singleton that outlives the application context. */
    static void uninstall(CacheAspectSupport aspect) {
        if (aspect.getCacheOperationSource() instanceof RoutingSource routing) {
            aspect.setCacheOperationSource(routing.source);
        }
    }

    private final class RoutingSource implements CacheOperationSource {

        private final CacheAspectSupport aspect;
        private final CacheOperationSource source;
        private final Map<CacheOperation, CacheOperation> routed = new ConcurrentHashMap<>();

        RoutingSource(CacheAspectSupport aspect) {
            this.aspect = aspect;
            this.source = Objects.requireNonNull(aspect.getCacheOperationSource());
        }

        @Override
        public boolean isCandidateClass(Class<?> type) {
            return source.isCandidateClass(type);
        }

        @Override
        public @Nullable Collection<CacheOperation> getCacheOperations(Method method, @Nullable Class<?> type) {
            Collection<CacheOperation> operations = source.getCacheOperations(method, type);
            if (operations == null) {
                return null;
            }
            List<CacheOperation> all = new ArrayList<>(operations.size());
            for (CacheOperation operation : operations) {
                all.add(routed.computeIfAbsent(operation, original -> route(original, aspect)));
            }
            return all;
        }
    }

    private CacheOperation route(CacheOperation original, CacheAspectSupport aspect) {
        CacheOperation.Builder builder = builderLike(original);
        if (builder == null) {
            return original;
        }
        // Operations are equal by their description, and two may differ only in the manager that is replaced here.
        builder.setName(original.getName() + " #" + COPIES.incrementAndGet());
        builder.setCacheNames(original.getCacheNames().toArray(String[]::new));
        builder.setKey(original.getKey());
        builder.setKeyGenerator(original.getKeyGenerator());
        builder.setCondition(original.getCondition());
        builder.setCacheResolver(BEAN);
        CacheOperation copy = builder.build();
        routes.put(copy, new Route(original, SingletonSupplier.of(() -> resolverOf(original, aspect))));
        return copy;
    }

    /** Null for subclasses, which Spring's aspect does not execute. */
    private static CacheOperation.@Nullable Builder builderLike(CacheOperation operation) {
        if (operation.getClass() == CacheableOperation.class) {
            CacheableOperation.Builder builder = new CacheableOperation.Builder();
            builder.setUnless(Objects.requireNonNullElse(((CacheableOperation) operation).getUnless(), ""));
            builder.setSync(((CacheableOperation) operation).isSync());
            return builder;
        }
        if (operation.getClass() == CachePutOperation.class) {
            CachePutOperation.Builder builder = new CachePutOperation.Builder();
            builder.setUnless(Objects.requireNonNullElse(((CachePutOperation) operation).getUnless(), ""));
            return builder;
        }
        if (operation.getClass() == CacheEvictOperation.class) {
            CacheEvictOperation.Builder builder = new CacheEvictOperation.Builder();
            builder.setCacheWide(((CacheEvictOperation) operation).isCacheWide());
            builder.setBeforeInvocation(((CacheEvictOperation) operation).isBeforeInvocation());
            return builder;
        }
        return null;
    }

    private CacheResolver resolverOf(CacheOperation operation, CacheAspectSupport aspect) {
        if (StringUtils.hasText(operation.getCacheResolver())) {
            return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                    beans, CacheResolver.class, operation.getCacheResolver());
        }
        if (StringUtils.hasText(operation.getCacheManager())) {
            return new SimpleCacheResolver(BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                    beans, CacheManager.class, operation.getCacheManager()));
        }
        return Objects.requireNonNull(aspect.getCacheResolver(), "No CacheResolver or CacheManager is set");
    }

    @Override
    public Collection<? extends Cache> resolveCaches(CacheOperationInvocationContext<?> context) {
        Route route = Objects.requireNonNull(routes.get(context.getOperation()));
        CacheOperation operation = route.original();
        Collection<? extends Cache> resolved =
                route.resolver().obtain().resolveCaches(new OriginalContext(context, operation));
        // A manager or resolver may map names, as for tenants: the annotation's name then counts.
        List<String> requested = List.copyOf(operation.getCacheNames());
        List<Cache> caches = new ArrayList<>(resolved.size());
        for (Cache cache : resolved) {
            String name = requested.size() == resolved.size() ? requested.get(caches.size()) : cache.getName();
            caches.add(named.get().forOperation(cache, name, operation));
        }
        return caches;
    }

    /** Shows the application's resolver the operation as it was declared. */
    private record OriginalContext(CacheOperationInvocationContext<?> call, CacheOperation operation)
            implements CacheOperationInvocationContext<CacheOperation> {

        @Override
        public CacheOperation getOperation() {
            return operation;
        }

        @Override
        public Object getTarget() {
            return call.getTarget();
        }

        @Override
        public Method getMethod() {
            return call.getMethod();
        }

        @Override
        public @Nullable Object[] getArgs() {
            return call.getArgs();
        }
    }
}
