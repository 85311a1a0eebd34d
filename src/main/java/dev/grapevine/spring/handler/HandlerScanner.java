package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.spring.support.ScheduledTask;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ParameterizedTypeReference;
import reactor.core.publisher.Mono;

/** Finds and validates the annotated methods of one context's beans. */
final class HandlerScanner {

    /**
     * A worker or responder that is ready to be registered.
     *
     * @param registration registers it with the current node, on each subscription
     */
    record Handler(HandlerMethod method, String destination, Mono<Serving> registration) {}

    /** The annotated methods of a context. */
    record Found(List<Handler> handlers, List<DeadJobListener> listeners, List<ScheduledTask> tasks) {}

    private static final Logger LOG = LoggerFactory.getLogger(HandlerScanner.class);

    private final ConfigurableApplicationContext context;
    private final Grapevine grapevine;
    private final GrapevineProperties properties;
    private final @Nullable GrapevineJson json;

    HandlerScanner(
            ConfigurableApplicationContext context,
            Grapevine grapevine,
            GrapevineProperties properties,
            @Nullable GrapevineJson json) {
        this.context = context;
        this.grapevine = grapevine;
        this.properties = properties;
        this.json = json;
    }

    /** Returns the methods. Lazy beans that have one are created. Workers that are turned off are only validated. */
    Found scan() {
        List<DeadJobListener> listeners = new ArrayList<>();
        List<ScheduledTask> tasks = new ArrayList<>();
        ScheduleScanner schedules =
                new ScheduleScanner(context, properties.tracing().enabled());
        Map<String, Handler> handlers = new LinkedHashMap<>();
        for (String bean : context.getBeanNamesForType(Object.class)) {
            for (HandlerMethod method : methods(bean)) {
                if (method.annotation() instanceof GrapevineDeadJobListener listener) {
                    listeners.add(listener(method, listener, context.getBean(bean)));
                    continue;
                }
                if (method.annotation() instanceof GrapevineScheduled scheduled) {
                    schedules.task(method, scheduled, context.getBean(bean)).ifPresent(tasks::add);
                    continue;
                }
                Handler handler = handler(method, context.getBean(bean));
                Handler other = handlers.putIfAbsent(handler.destination(), handler);
                if (other != null) {
                    throw method.invalid(
                            handler.destination() + " is already handled by " + other.method()
                                    + ". Use one method per name",
                            null);
                }
            }
        }
        if (!properties.workers().enabled()) {
            handlers.values().removeIf(handler -> handler.method().isWorker());
        }
        return new Found(List.copyOf(handlers.values()), listeners, tasks);
    }

    /** A scoped bean is called through its proxy, but only its target has the annotations. */
    private List<HandlerMethod> methods(String bean) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        if (ScopedProxyUtils.isScopedTarget(bean)) {
            return List.of();
        }
        String target = ScopedProxyUtils.getTargetBeanName(bean);
        Class<?> type =
                AutoProxyUtils.determineTargetClass(beans, beans.containsBeanDefinition(target) ? target : bean);
        return type == null ? List.of() : HandlerMethod.of(type);
    }

    private Handler handler(HandlerMethod method, Object bean) {
        Codec<Object> values = codec(method, method.valueType());
        Codec<Object> replies = codec(method, method.replyType());
        Function<Object, Publisher<?>> call = method.on(bean);
        if (method.isDetached()) {
            LOG.warn(
                    "{} is @Async and void, so a call counts as done before it has run, and its failure is neither"
                            + " retried nor reported. Remove @Async, or return a CompletableFuture",
                    method);
        }
        try {
            if (method.annotation() instanceof GrapevineWorker worker) {
                String name = resolve(worker.value());
                int concurrency = concurrency(worker.concurrency());
                WorkQueue<Object> queue = grapevine.queue(name, values);
                return new Handler(method, "queue '" + name + "'", Mono.defer(() -> queue.work(concurrency, call)));
            }
            GrapevineResponder responder = (GrapevineResponder) method.annotation();
            String name = resolve(responder.value());
            int concurrency = concurrency(responder.concurrency());
            RequestService<Object, Object> service = grapevine.service(name, values, replies);
            return new Handler(method, "service '" + name + "'", Mono.defer(() -> service.serve(concurrency, call)));
        } catch (IllegalArgumentException wrong) {
            throw method.invalid(String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private DeadJobListener listener(HandlerMethod method, GrapevineDeadJobListener listener, Object bean) {
        Codec<Object> values = codec(method, method.valueType());
        try {
            return new DeadJobListener(method, grapevine.queue(resolve(listener.value()), values), method.on(bean));
        } catch (IllegalArgumentException wrong) {
            throw method.invalid(String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private Codec<Object> codec(HandlerMethod method, Type type) {
        if (json == null) {
            throw method.invalid("Jackson 3 is not on the class path. Add tools.jackson.core:jackson-databind", null);
        }
        return json.codec(ParameterizedTypeReference.forType(type));
    }

    private int concurrency(String attribute) {
        String text = PropertyText.text(resolve(attribute));
        int concurrency = text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        if (concurrency < 1 || concurrency > Serving.MAX_CONCURRENCY) {
            throw new IllegalArgumentException(
                    "concurrency must be a number from 1 to " + Serving.MAX_CONCURRENCY + ", but was '" + text + "'");
        }
        return concurrency;
    }

    private String resolve(String text) {
        return context.getEnvironment().resolveRequiredPlaceholders(text);
    }
}
