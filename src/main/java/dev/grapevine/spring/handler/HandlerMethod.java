package dev.grapevine.spring.handler;

import dev.grapevine.lease.Lease;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.Job;
import dev.grapevine.request.Request;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.CoroutinesUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.MethodIntrospector.MetadataLookup;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/** An annotated method of a bean class: the types in its signature, and how to call it. */
record HandlerMethod(Class<?> beanClass, Method method, Annotation annotation) {

    private static final ReactiveAdapterRegistry ADAPTERS = ReactiveAdapterRegistry.getSharedInstance();

    private static final boolean HAS_TRANSACTIONS =
            isPresent("org.springframework.transaction.reactive.TransactionContext");

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, HandlerMethod.class.getClassLoader());
    }

    /** Finds the annotated methods of a class, including inherited ones. */
    static List<HandlerMethod> of(Class<?> beanClass) {
        Class<?> type = ClassUtils.getUserClass(beanClass);
        return Stream.of(
                        GrapevineWorker.class,
                        GrapevineResponder.class,
                        GrapevineDeadJobListener.class,
                        GrapevineScheduled.class)
                .filter(kind -> AnnotationUtils.isCandidateClass(type, kind))
                .flatMap(kind -> annotated(type, kind))
                .toList();
    }

    private static Stream<HandlerMethod> annotated(Class<?> type, Class<? extends Annotation> kind) {
        MetadataLookup<Annotation> lookup = method -> AnnotatedElementUtils.findMergedAnnotation(method, kind);
        try {
            return MethodIntrospector.selectMethods(type, lookup).entrySet().stream()
                    .map(found -> new HandlerMethod(type, found.getKey(), found.getValue()));
        } catch (IllegalStateException | TypeNotPresentException | LinkageError unreadable) {
            // Libraries have beans whose methods name the classes of absent, optional dependencies.
            LoggerFactory.getLogger(HandlerMethod.class).debug("Cannot read the methods of {}", type, unreadable);
            return Stream.empty();
        }
    }

    boolean isWorker() {
        return annotation instanceof GrapevineWorker;
    }

    /** Returns the type of the jobs or requests, or throws if the parameters do not tell it. */
    Type valueType() {
        int parameters = method.getParameterCount() - (isSuspending() ? 1 : 0);
        if (parameters != 1) {
            throw invalid("it has " + parameters + " parameters. " + parameterRemedy(), null);
        }
        ResolvableType parameter = resolved(method.getGenericParameterTypes()[0]);
        ResolvableType value = takesEnvelope() ? parameter.getGeneric() : parameter;
        Class<?> type = value.resolve();
        if (type == null
                || List.of(Job.class, Request.class, DeadJob.class).contains(type)
                || ADAPTERS.getAdapter(type) != null) {
            throw invalid("its parameter is a " + parameter + ". " + parameterRemedy(), null);
        }
        return boxed(value);
    }

    private String parameterRemedy() {
        return "Declare one parameter: the value, or a " + envelope().getSimpleName() + "<T> with the value's type";
    }

    private Class<?> envelope() {
        if (annotation instanceof GrapevineDeadJobListener) {
            return DeadJob.class;
        }
        return isWorker() ? Job.class : Request.class;
    }

    private boolean takesEnvelope() {
        return method.getParameterTypes()[0] == envelope();
    }

    /** Returns the type of the replies, or throws if the end of the method cannot be awaited. */
    Type replyType() {
        ResolvableType result = resultType();
        if (result.toClass().getName().equals("kotlin.Unit")) {
            return Void.class;
        }
        if (ADAPTERS.getAdapter(result.toClass()) != null || result.toClass() == Optional.class) {
            ResolvableType element = result.getGeneric();
            return element.resolve() == null ? Object.class : element.getType();
        }
        if (Future.class.isAssignableFrom(result.toClass())) {
            throw invalid("it returns a " + result + ". Return a CompletableFuture instead", null);
        }
        return boxed(result);
    }

    /** A suspending function declares its result in its last parameter, a {@code Continuation<? super T>}. */
    private ResolvableType resultType() {
        if (!isSuspending()) {
            return resolved(method.getGenericReturnType());
        }
        Type continuation = method.getGenericParameterTypes()[method.getParameterCount() - 1];
        Type result = ResolvableType.forType(continuation).getGeneric().getType();
        return resolved(
                result instanceof WildcardType wildcard && wildcard.getLowerBounds().length > 0
                        ? wildcard.getLowerBounds()[0]
                        : Object.class);
    }

    private boolean isSuspending() {
        return KotlinDetector.isSuspendingFunction(method);
    }

    private boolean isAsynchronous() {
        return ADAPTERS.getAdapter(method.getReturnType()) != null;
    }

    /** Returns whether {@code @Async} makes the method return before it has run, with nothing to wait for. */
    boolean isDetached() {
        return method.getReturnType() == void.class
                && (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        || AnnotatedElementUtils.hasAnnotation(beanClass, Async.class));
    }

    /** Replaces the type variables of a generic superclass. */
    private ResolvableType resolved(Type type) {
        return ResolvableType.forType(GenericTypeResolver.resolveType(type, beanClass));
    }

    /** A sender's codec for {@code Long} must equal that of a method that takes {@code long}. */
    private static Type boxed(ResolvableType type) {
        return type.getType() instanceof Class<?> plain
                ? ClassUtils.resolvePrimitiveIfNecessary(plain)
                : type.getType();
    }

    /** Returns a function that calls the method with a {@code Job} or {@code Request}, through the bean's proxy. */
    Function<Object, Publisher<?>> on(Object bean) {
        boolean takesEnvelope = takesEnvelope();
        Function<Object[], Publisher<?>> invoker = invoker(bean);
        return call -> {
            Publisher<?> result = invoker.apply(new Object[] {takesEnvelope ? call : value(call)});
            if (result instanceof Mono<?> single) {
                return single.filter(value -> !Optional.empty().equals(value));
            }
            boolean takesFirst = call instanceof Request<?> request && !request.isStream();
            return takesFirst && HAS_TRANSACTIONS ? CommittedReply.of(result) : result;
        };
    }

    /** Returns a function that calls a scheduled method with those of the lease and the planned time that it takes. */
    BiFunction<Lease, Instant, Publisher<?>> scheduledOn(Object bean) {
        List<Class<?>> types =
                List.of(method.getParameterTypes()).subList(0, method.getParameterCount() - (isSuspending() ? 1 : 0));
        if (!List.of(Lease.class, Instant.class).containsAll(types)) {
            throw invalid("its parameters can only be the Lease and the planned Instant", null);
        }
        Function<Object[], Publisher<?>> invoker = invoker(bean);
        return (lease, planned) -> invoker.apply(types.stream()
                .map(type -> type == Lease.class ? lease : planned)
                .toArray());
    }

    private Function<Object[], Publisher<?>> invoker(Object bean) {
        Method invocable = invocableOn(bean);
        ReflectionUtils.makeAccessible(invocable);
        return isSuspending() ? suspending(invocable, bean) : arguments -> invoke(invocable, bean, arguments);
    }

    private Publisher<?> invoke(Method invocable, Object bean, Object[] arguments) {
        try {
            return publisher(invocable.invoke(bean, arguments));
        } catch (InvocationTargetException thrown) {
            return Mono.error(thrown.getTargetException());
        } catch (IllegalAccessException denied) {
            return Mono.error(denied);
        }
    }

    private Function<Object[], Publisher<?>> suspending(Method invocable, Object bean) {
        if (!KotlinDetector.isKotlinReflectPresent() || !isPresent("kotlinx.coroutines.reactor.MonoKt")) {
            throw invalid("it is a suspending function. Add kotlin-reflect and kotlinx-coroutines-reactor", null);
        }
        // The last argument stands for the continuation.
        return arguments -> CoroutinesUtils.invokeSuspendingFunction(
                invocable, bean, Arrays.copyOf(arguments, arguments.length + 1));
    }

    private static Object value(Object call) {
        if (call instanceof DeadJob<?> dead) {
            return dead.value();
        }
        return call instanceof Job<?> job ? job.value() : ((Request<?>) call).value();
    }

    private Method invocableOn(Object bean) {
        if (AopUtils.isJdkDynamicProxy(bean)) {
            return Stream.of(bean.getClass().getInterfaces())
                    .flatMap(type -> Stream.of(type.getMethods()))
                    .filter(declared ->
                            AopUtils.getMostSpecificMethod(declared, beanClass).equals(method))
                    .findFirst()
                    .orElseThrow(() -> invalid("its bean's proxy does not have it. Declare it in an interface", null));
        }
        if (AopUtils.isCglibProxy(bean) && (method.getModifiers() & (Modifier.PRIVATE | Modifier.FINAL)) != 0) {
            throw invalid("its bean's proxy cannot intercept it. Make it neither private nor final", null);
        }
        return method;
    }

    private Publisher<?> publisher(@Nullable Object result) {
        if (result == null && isAsynchronous()) {
            return Mono.error(new IllegalStateException(this + " returned null instead of a "
                    + method.getReturnType().getSimpleName()));
        }
        ReactiveAdapter adapter = result == null ? null : ADAPTERS.getAdapter(null, result);
        return adapter != null ? adapter.toPublisher(result) : Mono.justOrEmpty(ObjectUtils.unwrapOptional(result));
    }

    IllegalStateException invalid(String reason, @Nullable Throwable cause) {
        return new IllegalStateException("Cannot register " + this + ": " + reason, cause);
    }

    @Override
    public String toString() {
        return "@" + annotation.annotationType().getSimpleName() + " method " + beanClass.getName() + "."
                + method.getName();
    }
}
