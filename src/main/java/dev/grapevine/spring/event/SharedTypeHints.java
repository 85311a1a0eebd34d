package dev.grapevine.spring.event;

import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;

/** Registers the reflection hints that a native image needs to serialize shared events. */
final class SharedTypeHints implements BeanRegistrationAotProcessor {

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
        Type[] types = types(bean);
        return types.length == 0
                ? null
                : (context, code) -> new BindingReflectionHintsRegistrar()
                        .registerReflectionHints(context.getRuntimeHints().reflection(), types);
    }

    private static Type[] types(RegisteredBean bean) {
        if (bean.getBeanClass() == SharedEvent.class) {
            return new Type[] {bean.getBeanType().getGeneric().getType()};
        }
        if (bean.getBeanClass() == ScannedTypes.class) {
            return bean.getBeanFactory()
                    .getBean(ScannedTypes.class)
                    .classes(bean.getBeanFactory().getBeanClassLoader())
                    .toArray(Type[]::new);
        }
        return new Type[0];
    }
}
