package dev.grapevine.spring.session;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/** Finds the packages that an application scans for components and entities. */
final class ApplicationPackages {

    private ApplicationPackages() {}

    static List<String> of(ApplicationContext context) {
        BeanFactory beans = context.getAutowireCapableBeanFactory();
        Stream<String> scanned = Stream.of(context.getBeanNamesForType(Object.class, true, false))
                .map(name -> beans.getType(name, false))
                .filter(Objects::nonNull)
                .flatMap(type -> MergedAnnotations.from(type, SearchStrategy.SUPERCLASS).stream())
                .filter(scan -> scan.getType().getName().matches("org\\.springframework\\..*\\.(Component|Entity)Scan"))
                .flatMap(ApplicationPackages::named)
                .map(context.getEnvironment()::resolvePlaceholders)
                .flatMap(names -> Stream.of(names.split("[,;\\s]")))
                .map(name -> name.replaceFirst("\\.?[^.]*[*?].*|\\.$", "")) // the part before a wildcard
                .filter(name -> !name.matches("|com|org|net|io")); // these would allow most libraries
        List<String> own = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
        return Stream.concat(own.stream(), scanned).distinct().toList();
    }

    private static Stream<String> named(MergedAnnotation<?> scan) {
        List<String> names = new ArrayList<>(List.of(scan.getStringArray("basePackages")));
        Stream.of(scan.getClassArray("basePackageClasses")).forEach(type -> names.add(type.getPackageName()));
        return names.isEmpty() && scan.getSource() instanceof Class<?> type
                ? Stream.of(type.getPackageName())
                : names.stream();
    }
}
