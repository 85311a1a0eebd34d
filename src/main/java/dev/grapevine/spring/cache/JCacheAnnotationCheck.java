package dev.grapevine.spring.cache;

import java.lang.reflect.Method;
import java.util.function.Predicate;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Rejects the JSR-107 annotations that would leave other instances stale. Spring runs them in an aspect of their own,
 * whose puts look like loads, and a resolver factory bypasses the cache manager.
 */
final class JCacheAnnotationCheck {

    private static final String PACKAGE = "javax.cache.annotation.";
    private static final String FACTORY = "cacheResolverFactory";
    private static final boolean PRESENT =
            ClassUtils.isPresent(PACKAGE + "CachePut", JCacheAnnotationCheck.class.getClassLoader());

    private JCacheAnnotationCheck() {}

    static void check(Class<?> type, Predicate<String> isNamed) {
        if (!PRESENT) {
            return;
        }
        Method[] methods;
        try {
            methods = ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS);
        } catch (IllegalStateException unresolvableSignature) {
            return; // Spring cannot advise such a class either
        }
        for (Method method : methods) {
            MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).stream()
                    .filter(annotation -> annotation.getType().getName().startsWith(PACKAGE))
                    .forEach(annotation -> check(method, annotation, isNamed));
        }
    }

    private static void check(Method method, MergedAnnotation<?> annotation, Predicate<String> isNamed) {
        MergedAnnotation<?> defaults = MergedAnnotations.from(method.getDeclaringClass(), SearchStrategy.TYPE_HIERARCHY)
                .get(PACKAGE + "CacheDefaults");
        String cache = (annotation.hasDefaultValue("cacheName") && defaults.isPresent() ? defaults : annotation)
                .getString("cacheName");
        boolean put = annotation.getType().getSimpleName().equals("CachePut");
        boolean factory = annotation.hasNonDefaultValue(FACTORY)
                || (defaults.isPresent() && defaults.hasNonDefaultValue(FACTORY));
        if ((put || factory) && isNamed.test(cache)) {
            throw new IllegalStateException(
                    "Cache '" + cache + "' of grapevine.caches would be stale on other instances: "
                            + ClassUtils.getQualifiedMethodName(method) + " uses JSR-107's "
                            + (put ? "@CachePut" : FACTORY) + ". Use Spring's own caching annotations there");
        }
    }
}
