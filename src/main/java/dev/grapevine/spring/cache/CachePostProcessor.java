package dev.grapevine.spring.cache;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AbstractBeanFactoryPointcutAdvisor;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.AbstractCacheResolver;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheProxyFactoryBean;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.function.SingletonSupplier;

/** Connects the caching beans of one application context to the {@link NamedCaches}. */
final class CachePostProcessor
        implements BeanPostProcessor,
                PriorityOrdered,
                SmartInitializingSingleton,
                DisposableBean,
                ApplicationListener<ContextRefreshedEvent> {

    private static final Logger LOG = LoggerFactory.getLogger(CachePostProcessor.class);

    private final ListableBeanFactory beans;
    private final Supplier<NamedCaches> named;
    private final OperationResolver resolver;
    private final List<CacheAspectSupport> aspects = new ArrayList<>();

    CachePostProcessor(ListableBeanFactory beans, Supplier<NamedCaches> named) {
        this.beans = beans;
        this.named = named;
        this.resolver = new OperationResolver(beans, named);
    }

    CacheResolver resolver() {
        return resolver;
    }

    /** Advisors are created as soon as the auto-proxy creator is registered, so this must come first. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        Object advice = bean instanceof CacheProxyFactoryBean
                ? new DirectFieldAccessor(bean).getPropertyValue("cacheInterceptor")
                : bean;
        if (advice instanceof CacheAspectSupport aspect) {
            resolver.install(aspect);
            aspects.add(aspect);
        } else if (bean instanceof AbstractBeanFactoryPointcutAdvisor advisor) {
            wrapCacheAdvice(advisor);
        } else if (bean instanceof Cache cache) {
            return named.get().fromBean(cache);
        }
        JCacheAnnotationCheck.check(bean.getClass(), cache -> named.get().contains(cache));
        return bean;
    }

    /**
     * An advisor of its own would not do: a transaction advice between the two calls the cache advice on another
     * thread.
     */
    private void wrapCacheAdvice(AbstractBeanFactoryPointcutAdvisor advisor) {
        String name = advisor.getAdviceBeanName();
        SingletonSupplier<CacheInterceptor> advice;
        if (name != null && beans.isTypeMatch(name, CacheInterceptor.class)) {
            advice = SingletonSupplier.of(() -> beans.getBean(name, CacheInterceptor.class));
        } else if (name == null && advisor.getAdvice() instanceof CacheInterceptor interceptor) {
            advice = SingletonSupplier.of(interceptor);
        } else {
            return;
        }
        advisor.setAdvice((MethodInterceptor) call -> CachingCall.intercept(advice.obtain(), call));
    }

    /** Connects a child context that has caching but no auto-configuration. Its managers can no longer be proxied. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext().getAutowireCapableBeanFactory()
                        instanceof ConfigurableListableBeanFactory child
                && !child.containsLocalBean(OperationResolver.BEAN)
                && child.getBeanNamesForType(CacheAspectSupport.class, false, false).length > 0) {
            CachePostProcessor processor = new CachePostProcessor(child, named);
            child.registerSingleton(OperationResolver.BEAN, processor.resolver());
            Stream.of(CacheAspectSupport.class, AbstractBeanFactoryPointcutAdvisor.class)
                    .forEach(type -> child.getBeansOfType(type, false, false)
                            .forEach((name, bean) -> processor.postProcessAfterInitialization(bean, name)));
            processor.afterSingletonsInstantiated();
        }
    }

    @Override
    public void destroy() {
        aspects.forEach(OperationResolver::uninstall);
    }

    @Override
    public void afterSingletonsInstantiated() {
        var managers = BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, CacheManager.class, false, true);
        managers.forEach((name, manager) -> {
            if (!AopUtils.isAopProxy(manager)) {
                LOG.warn(
                        "Cache manager '{}' is not proxied ({}). Evictions by annotation reach all instances, but those made"
                                + " directly on its caches stay local",
                        name,
                        Modifier.isFinal(manager.getClass().getModifiers())
                                ? "its class is final"
                                : "it was created too early, in another context, or without Spring AOP");
            }
        });
        List<CacheManager> all = new ArrayList<>(managers.values());
        for (CacheAspectSupport aspect : aspects) { // a CachingConfigurer's manager need not be a bean
            if (aspect.getCacheResolver() instanceof AbstractCacheResolver configured) {
                all.add(configured.getCacheManager());
            }
        }
        named.get().add(all);
        named.get().check(all);
    }
}
