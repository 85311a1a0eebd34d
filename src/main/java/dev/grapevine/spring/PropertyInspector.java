package dev.grapevine.spring;

import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.PropertyText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.unit.DataSize;

/** Warns of properties that Spring ignores, or accepts with a meaning that is probably not intended. */
@NullMarked
final class PropertyInspector {

    private static final Logger log = LoggerFactory.getLogger(PropertyInspector.class);

    private static final Pattern OURS = Pattern.compile("(spring\\.)?grapevine\\..*");

    /** Kubernetes sets these for each service whose name starts with grapevine. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile(".*\\.(service\\.(host|port).*|port[.\\[]\\d.*|port=\\w+://.*)");

    /** The properties that mean the same in any group. Others, like {@code enabled}, belong to another feature there. */
    private static final Pattern REGROUPABLE = Pattern.compile(
            "grapevine\\.(seeds|advertise|zone|\\w+-[\\w-]+|(membership|links|gossip|topics|maps)\\..*)");

    private static final Pattern NOISE = Pattern.compile("^spring|[^a-z0-9]");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([\\w.-]+)(?=.*})");
    private static final Pattern VARIABLE = Pattern.compile("\\$\\([\\w.-]+\\)|\\$[A-Z][A-Z0-9_]+\\b");
    private static final Pattern COMMENT = Pattern.compile("\\s#");

    /** An IPv6 address has brackets too, but it starts with hexadecimal digits and two colons. */
    private static final Pattern BRACKETS = Pattern.compile("^\\[(?![\\p{XDigit}]*:[\\p{XDigit}]*:)");

    private final Environment environment;
    private final Map<String, String> types;
    private final long heapBytes;
    private final Set<String> warnings = new LinkedHashSet<>();

    private PropertyInspector(Environment environment, Map<String, String> types, long heapBytes) {
        this.environment = environment;
        this.types = types;
        this.heapBytes = heapBytes;
    }

    static void warn(Environment environment) {
        Map<String, String> types = PropertyMetadata.types(PropertyInspector.class.getClassLoader());
        if (types.containsKey(OnEnabled.PROPERTY)) {
            warnings(environment, types, Runtime.getRuntime().maxMemory()).forEach(log::warn);
        } else { // a shaded jar keeps only one library's file
            log.info("Not checking the spelling of properties: Grapevine's configuration metadata is missing");
        }
    }

    /**
     * Returns the warnings. Invalid values are left to the code that binds them.
     *
     * @param types the type of each known property, by name
     */
    static List<String> warnings(Environment environment, Map<String, String> types, long heapBytes) {
        PropertyInspector inspector = new PropertyInspector(environment, types, heapBytes);
        List<ConfigurationProperty> written = new ArrayList<>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource names) {
                names.stream()
                        .filter(name -> letters(name.toString()).startsWith("grapevine"))
                        .map(source::getConfigurationProperty)
                        .filter(Objects::nonNull)
                        .forEach(written::add);
                if (source.getUnderlyingSource() instanceof EnumerablePropertySource<?> spellings) {
                    inspector.checkDuplicates(spellings);
                }
            }
        }
        List<ConfigurationPropertyName> referenced = written.stream()
                .flatMap(each -> PLACEHOLDER.matcher(each.getValue().toString()).results())
                .map(found -> ConfigurationPropertyName.adapt(found.group(1).replace('_', '.'), '.'))
                .toList();
        written.stream()
                .filter(each -> !referenced.contains(each.getName()))
                .filter(each -> !SecretProperty.isVariableInFile(each.getName(), environment))
                .filter(each -> !SERVICE_LINK
                        .matcher(each.getName() + "=" + each.getValue())
                        .matches())
                .forEach(inspector::checkName);
        types.forEach(inspector::checkValue);
        return List.copyOf(inspector.warnings);
    }

    private void checkName(ConfigurationProperty written) {
        ConfigurationPropertyName name = written.getName();
        ConfigurationPropertySource source = Objects.requireNonNull(written.getSource());
        Optional<ConfigurationPropertyName> meant = types.keySet().stream()
                .flatMap(known -> spelling(name, known, source).stream())
                .findFirst();
        // Only the source knows its spellings: expected.members binds as a variable, but not in a file.
        boolean isBound = meant.map(source::getConfigurationProperty)
                .filter(bound -> bound.getName().equals(name)
                        || bound.getValue().toString().equals(written.getValue().toString()))
                .isPresent();
        if (written.getValue().toString().isEmpty()
                && types.keySet().stream().anyMatch(known -> known.startsWith(name + "."))) {
            warnings.add("'" + name + "' is an empty group, which Spring cannot bind: " + written.getOrigin()
                    + ". Remove it, or indent its properties under it.");
        } else if (!isBound
                && meant.isPresent()
                && written.getOrigin() instanceof PropertySourceOrigin place
                && place.getPropertyName().equals(asIn(place, meant.get()))) {
            warnings.add("Ignoring " + place + ", because another spelling of it is set too. Remove one.");
        } else if (!isBound
                && (meant.isPresent() || OURS.matcher(name.toString()).matches())) {
            warnings.add("Ignoring unknown property '" + name + "': " + written.getOrigin()
                    + meant.or(() -> nearest(name))
                            .map(right -> ". Write '" + asIn(written.getOrigin(), right) + "'.")
                            .orElse(""));
        }
    }

    /** Warns if a source sets one property to different values in two spellings that both bind. */
    private void checkDuplicates(EnumerablePropertySource<?> source) {
        Map<ConfigurationPropertyName, String> spellings = new HashMap<>();
        for (String spelling : source.getPropertyNames()) {
            String other = OURS.matcher(spelling).matches()
                    ? spellings.putIfAbsent(ConfigurationPropertyName.adapt(spelling, '.'), spelling)
                    : null;
            if (other != null
                    && !String.valueOf(source.getProperty(other))
                            .equals(String.valueOf(source.getProperty(spelling)))) {
                warnings.add("'" + other + "' and '" + spelling + "' in " + source.getName()
                        + " are the same property, so one of their values is ignored. Remove one.");
            }
        }
    }

    /** Returns the known property that differs by a typing error, or else by a group or by its last word. */
    private Optional<ConfigurationPropertyName> nearest(ConfigurationPropertyName name) {
        String written = letters(name.toString());
        int maxEdits = written.length() < "grapevine".length() + 6 ? 1 : 2;
        List<String> regrouped = types.keySet().stream()
                .filter(REGROUPABLE.asMatchPredicate())
                .filter(known -> letters(known).equals(withoutGroup(name.toString()))
                        || withoutGroup(known).equals(written))
                .toList();
        return types.keySet().stream()
                .filter(known -> editDistance(written, letters(known)) <= maxEdits)
                .min(Comparator.comparingInt(known -> editDistance(written, letters(known))))
                .or(() -> regrouped.size() == 1 ? Optional.of(regrouped.get(0)) : Optional.empty())
                .or(() -> types.keySet().stream()
                        .filter(known -> letters(known).equals(written + "enabled")
                                || letters(known).equals(written + "path")
                                || letters(known).equals(written.replaceFirst("s?names$", "s")))
                        .findFirst())
                .map(ConfigurationPropertyName::of);
    }

    private static String withoutGroup(String name) {
        return letters(name.replaceFirst("(?<=grapevine\\.)[^.]+\\.", ""));
    }

    /** Returns the Levenshtein distance. */
    private static int editDistance(String one, String other) {
        int[] row = IntStream.rangeClosed(0, other.length()).toArray();
        for (int i = 0; i < one.length(); i++) {
            int diagonal = row[0]++;
            for (int j = 0; j < other.length(); j++) {
                int substitution = diagonal + (one.charAt(i) == other.charAt(j) ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = Math.min(substitution, Math.min(row[j], diagonal) + 1);
            }
        }
        return row[other.length()];
    }

    /** Returns the known property, or its list element or map entry, if the name has the same letters. */
    private Optional<ConfigurationPropertyName> spelling(
            ConfigurationPropertyName name, String known, ConfigurationPropertySource source) {
        String written = letters(name.toString());
        if (!written.startsWith(letters(known))) {
            return Optional.empty();
        }
        String rest = written.substring(letters(known).length());
        String type = Objects.requireNonNull(types.get(known));
        if (rest.isEmpty()) {
            return Optional.of(ConfigurationPropertyName.of(known));
        }
        if (type.startsWith(List.class.getName()) && rest.matches("\\d+")) {
            return Optional.of(ConfigurationPropertyName.of(known + "[" + rest + "]"));
        }
        if (type.startsWith(Map.class.getName())) {
            // Spring finds a map's entries only in variables that have no underscores in place of its dashes.
            boolean isVariable = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
            ConfigurationPropertyName map = ConfigurationPropertyName.of(isVariable ? known.replace("-", "") : known);
            return Optional.of(map.isAncestorOf(name) ? name : map.append(rest));
        }
        return Optional.empty();
    }

    private static String letters(String name) {
        return NOISE.matcher(name).replaceAll("");
    }

    private static String asIn(@Nullable Origin origin, ConfigurationPropertyName name) {
        return origin instanceof PropertySourceOrigin place
                        && place.getPropertySource() instanceof SystemEnvironmentPropertySource
                ? name.toString().replace("]", "").replaceAll("\\W", "_").toUpperCase(Locale.ROOT)
                : name.toString();
    }

    private void checkValue(String name, String type) {
        checkText(name, text(name));
        if (type.startsWith(List.class.getName())) {
            PropertyText.list(bind(name, Bindable.listOf(String.class)).orElse(List.of()))
                    .forEach(entry -> checkEntry(name, entry));
        } else if (type.equals(Duration.class.getName())) {
            PropertyText.missingUnit(name, text(name)).ifPresent(warnings::add);
        } else if (type.equals(DataSize.class.getName())) {
            checkSize(name, text(name));
        } else if (type.startsWith(Map.class.getName())) {
            bind(name, Bindable.mapOf(String.class, String.class))
                    .orElse(Map.of())
                    .forEach((key, value) -> checkMapValue(name + "." + key, value));
        }
    }

    private void checkMapValue(String name, String value) {
        if (name.startsWith("grapevine.metadata.")) { // free text, which is never changed
            checkResolved(name, value);
            if (value.matches("([\"'])[^\"']*\\1")) {
                warnings.add("The quotes are part of the value of " + name + ". Write it without them.");
            }
        } else {
            checkText(name, value);
            if (name.contains("time-to-live.")) {
                PropertyText.missingUnit(name, value).ifPresent(warnings::add);
            }
        }
    }

    private void checkEntry(String name, String entry) {
        checkText(name, entry);
        String uncommented = PropertyText.text(COMMENT.split(entry, 2)[0]);
        boolean isIndexed = text(name).isEmpty(); // the way to write an entry that does contain a space
        if (BRACKETS.matcher(uncommented).find() || uncommented.matches(isIndexed ? ".*[,;].*" : ".*[\\s;].*")) {
            warnings.add(name + " has an entry that looks like a list, but is read as one value."
                    + " Write one line with commas and without brackets: " + name + "=a,b");
        }
    }

    /** Warns of syntax that Spring keeps as text. The value is not logged, since it may hold a secret. */
    private void checkText(String name, String value) {
        if (COMMENT.matcher(value).find()) {
            warnings.add("The comment after # is part of the value of " + name + ". Put it on its own line.");
        }
        if (VARIABLE.matcher(value).find()) {
            warnings.add(name + " contains a variable that was not expanded. Write ${NAME} instead of $NAME or"
                    + " $(NAME), and define it.");
        }
        checkResolved(name, value);
    }

    private void checkResolved(String name, String value) {
        PLACEHOLDER
                .matcher(value)
                .results()
                .forEach(found -> warnings.add(name + " contains the unresolved placeholder " + found.group()
                        + "}. Define that property or environment variable."));
    }

    private void checkSize(String name, String text) {
        long bytes = bytes(text);
        if (bytes > 0 && bytes < 1 << 10 && text.matches("\\+?\\d+")) {
            warnings.add(name + " is only " + bytes + " bytes. If you intended a larger size, add a unit: " + bytes
                    + "KB or " + bytes + "MB.");
        } else if (bytes > heapBytes && !name.endsWith("-per-second")) {
            warnings.add(name + "=" + text + " exceeds the maximum heap of " + (heapBytes >> 20)
                    + "MB, so memory runs out before this limit applies. Lower it, or raise -Xmx.");
        }
    }

    private static long bytes(String size) {
        try {
            return DataSize.parse(PropertyText.value(size, DataSize.class)).toBytes();
        } catch (IllegalArgumentException unsetOrInvalid) {
            return 0;
        }
    }

    private String text(String name) {
        return PropertyText.text(bind(name, Bindable.of(String.class)).orElse(""));
    }

    private <T> Optional<T> bind(String name, Bindable<T> type) {
        return Optional.ofNullable(Binder.get(environment)
                .bind(name, type, new IgnoreErrorsBindHandler())
                .orElse(null));
    }
}
