package dev.grapevine.spring.handler;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;

/** Registers the reflection hints that a native image needs to call handlers and serialize their values. */
final class HandlerHints implements BeanRegistrationAotProcessor {

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
        List<HandlerMethod> handlers = HandlerMethod.of(bean.getBeanClass());
        return handlers.isEmpty()
                ? null
                : (context, code) -> handlers.forEach(
                        handler -> register(handler, context.getRuntimeHints().reflection()));
    }

    private static void register(HandlerMethod handler, ReflectionHints hints) {
        hints.registerMethod(handler.method(), ExecutableMode.INVOKE);
        if (!(handler.annotation() instanceof GrapevineScheduled)) {
            new BindingReflectionHintsRegistrar()
                    .registerReflectionHints(hints, handler.valueType(), handler.replyType());
        }
    }
}
