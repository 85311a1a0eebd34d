package dev.grapevine.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.tngtech.archunit.library.dependencies.SliceRule;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import reactor.core.Disposable;

/**
 * The rules of the house, over any root package, so that the same rules can be tried on classes that break them.
 *
 * <p>An empty package keeps every rule.
 */
final class ArchitectureRules {

    /** From the bottom up: a line may use its own line and the lines before it. {@code ""} is the root package. */
    private static final List<List<String>> ORDER = List.of(
            List.of("internal"),
            List.of("bytes"),
            List.of("membership", "header"),
            List.of("clock"),
            List.of("crdt"),
            List.of("protocol"),
            List.of(
                    "topic",
                    "request",
                    "queue",
                    "lease",
                    "limit",
                    "replicated",
                    "observe",
                    "codec",
                    "discovery",
                    "tls",
                    "storage"),
            List.of("wire"),
            List.of("transport"),
            List.of("runtime"),
            List.of(""),
            List.of("cache", "vertx", "bucket4j"),
            List.of("simulation"),
            List.of("test"),
            List.of("micrometer"),
            List.of("spring"));

    /** The layers within a package, from the bottom up. A layer may use only those before it; {@code ""} is the parent. */
    private static final Map<String, List<List<String>>> LAYERS = Map.of(
            "runtime",
            List.of(
                    List.of(""),
                    List.of("support"),
                    List.of("ingress", "cluster"),
                    List.of("link"),
                    List.of("topic", "store", "limit", "storage"),
                    List.of("call", "lease"),
                    List.of("node")),
            "protocol.stores",
            List.of(List.of("replica"), List.of(""), List.of("quorum"), List.of("readiness")),
            "protocol.topics",
            List.of(
                    List.of("stream"),
                    List.of("outbound", "inbound", "backpressure"),
                    List.of("causal", "replay"),
                    List.of("")));

    private static final List<String> PURE =
            List.of("internal", "bytes", "header", "membership", "clock", "crdt", "protocol");

    private static final List<String> CORES = List.of(
            "membership",
            "topics",
            "stores",
            "overlay",
            "health",
            "writes",
            "tuning",
            "conduct",
            "calls",
            "jobs",
            "leases",
            "atomic");

    /** Cores whose settings users reach by a package that is named after the algorithm. */
    private static final Map<String, String> SETTINGS =
            Map.of("topics", "dissemination", "stores", "antientropy", "writes", "rumor");

    private final String root;

    ArchitectureRules(String root) {
        this.root = root;
    }

    /** Every rule under the name that a failure shows. */
    Map<String, ArchRule> all() {
        Map<String, ArchRule> rules = new LinkedHashMap<>();
        arrows().forEach(rule -> rules.put(rule.getDescription(), rule));
        LAYERS.keySet().stream().sorted().map(this::layers).forEach(rule -> rules.put(rule.getDescription(), rule));
        Stream.of(
                        everyPackageHasAPlace(),
                        noCycles(),
                        ingressRunsOneWay(),
                        pureCores(),
                        coresDoNotMeet(),
                        oneClassWritesThePeerTable(),
                        coresHaveNoCallbackSetters(),
                        coresKnowNoFeatureByName(),
                        onlyTestsUseTheSimulation(),
                        vertxUsesOnlyThePublicApi(),
                        pipelinesStartAtTheEdges())
                .forEach(rule -> rules.put(rule.getDescription(), rule));
        Stream.of(
                        only("io.rsocket..", "transport.rsocket"),
                        only("reactor.netty..", "transport.rsocket", "spring.web"),
                        only("io.netty..", "wire", "transport", "simulation", "spring.web"),
                        only("org.springframework..", "spring"),
                        only("org.springframework.test..", "spring.test"),
                        only("org.junit..", "test"),
                        only("io.vertx..", "vertx"),
                        only("io.github.bucket4j..", "bucket4j", "spring"),
                        only("org.hibernate..", "spring.hibernate"),
                        only("io.r2dbc..", "discovery", "spring"),
                        only("io.micrometer..", "micrometer", "spring"),
                        only("tools.jackson..", "codec", "spring"),
                        only("java.security.SecureRandom", "", "runtime", "transport", "tls", "spring"))
                .forEach(rule -> rules.put(rule.getDescription(), rule));
        return rules;
    }

    private List<ArchRule> arrows() {
        List<ArchRule> rules = new ArrayList<>();
        for (int line = 0; line < ORDER.size() - 1; line++) {
            String[] above = ORDER.subList(line + 1, ORDER.size()).stream()
                    .flatMap(List::stream)
                    .map(this::within)
                    .toArray(String[]::new);
            String[] here = ORDER.get(line).stream().map(this::within).toArray(String[]::new);
            rules.add(noClasses()
                    .that()
                    .resideInAnyPackage(here)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(above)
                    .allowEmptyShould(true)
                    .as("arrows go down only: " + shown(ORDER.get(line))));
        }
        return rules;
    }

    private ArchRule layers(String parent) {
        List<String> below = new ArrayList<>();
        List<ArchRule> rules = new ArrayList<>();
        for (List<String> layer : LAYERS.get(parent)) {
            List<String> packages = layer.stream()
                    .map(name -> root + "." + parent + (name.isEmpty() ? "" : "." + name))
                    .toList();
            for (String name : packages) {
                String[] allowed =
                        Stream.concat(below.stream(), Stream.of(name)).toArray(String[]::new);
                rules.add(noClasses()
                        .that()
                        .resideInAPackage(name)
                        .should()
                        .dependOnClassesThat(resideInAPackage(within(parent)).and(resideOutsideOfPackages(allowed)))
                        .allowEmptyShould(true));
            }
            below.addAll(packages);
        }
        rules.add(classes()
                .that()
                .resideInAPackage(within(parent))
                .should()
                .resideInAnyPackage(below.toArray(String[]::new)));
        return CompositeArchRule.of(rules).as("layers of " + parent + " use only lower layers");
    }

    private ArchRule everyPackageHasAPlace() {
        String[] known = ORDER.stream().flatMap(List::stream).map(this::within).toArray(String[]::new);
        return classes().should().resideInAnyPackage(known).as("every package has a place in the order");
    }

    private ArchRule noCycles() {
        return SlicesRuleDefinition.slices()
                .matching(root + ".(**)")
                .should()
                .beFreeOfCycles()
                .allowEmptyShould(true)
                .as("packages are free of cycles");
    }

    private ArchRule ingressRunsOneWay() {
        String ingress = root + ".runtime.ingress";
        SliceAssignment topLevelClasses = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return type.getPackageName().equals(ingress)
                        ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
                        : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return ingress;
            }
        };
        return SlicesRuleDefinition.slices()
                .assignedFrom(topLevelClasses)
                .should()
                .beFreeOfCycles()
                .as("the classes of runtime.ingress are free of cycles");
    }

    private ArchRule pureCores() {
        return noClasses()
                .that()
                .resideInAnyPackage(PURE.stream().map(this::within).toArray(String[]::new))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "reactor..",
                        "org.reactivestreams..",
                        "io.rsocket..",
                        "io.netty..",
                        "java.util.concurrent..",
                        "java.net..",
                        "java.nio.channels..",
                        "org.slf4j..",
                        "org.springframework..")
                .allowEmptyShould(true)
                .as("decisions are pure: no streams, sockets, threads or logs in the cores and their values");
    }

    private ArchRule coresDoNotMeet() {
        String parts = String.join("|", CORES) + "|" + String.join("|", SETTINGS.values());
        SliceRule apart = SlicesRuleDefinition.slices()
                .matching(root + ".protocol.(" + parts + ")..")
                .should()
                .notDependOnEachOther();
        for (var core : SETTINGS.entrySet()) {
            apart = apart.ignoreDependency(
                    resideInAPackage(within("protocol." + core.getKey())),
                    resideInAPackage(within("protocol." + core.getValue())));
        }
        return apart.allowEmptyShould(true).as("protocol cores do not see each other: only NodeCore composes them");
    }

    private ArchRule oneClassWritesThePeerTable() {
        return noClasses()
                .that()
                .haveNameNotMatching(root + "\\.protocol\\.(PeerCoordinator|peer\\.PeerTable.*)")
                .should()
                .dependOnClassesThat()
                .haveSimpleName("PeerTable")
                .as("only PeerCoordinator writes the peer table: all others get a PeerView");
    }

    private ArchRule coresHaveNoCallbackSetters() {
        DescribedPredicate<List<JavaClass>> callback = DescribedPredicate.describe("a callback", types -> types.stream()
                .anyMatch(type -> type.isInterface()
                        && !type.getPackageName().equals("java.util")
                        && !type.getSimpleName().equals("Effects")));
        return noMethods()
                .that()
                .areDeclaredInClassesThat()
                .resideInAPackage(within("protocol"))
                .and()
                .haveNameMatching("set[A-Z].*")
                .should()
                .haveRawParameterTypes(callback)
                .as("cores have no callback setters");
    }

    private ArchRule coresKnowNoFeatureByName() {
        return noClasses()
                .that()
                .resideInAPackage(within("protocol"))
                .should()
                .dependOnClassesThat()
                .haveSimpleName("InternalNames")
                .as("cores ask for traits, not for the names of features");
    }

    private ArchRule onlyTestsUseTheSimulation() {
        return noClasses()
                .that()
                .resideOutsideOfPackages(within("simulation"), within("test"), within("spring.test"))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(within("simulation"))
                .allowEmptyShould(true)
                .as("nothing uses the simulation but what tests get");
    }

    private ArchRule vertxUsesOnlyThePublicApi() {
        String[] internal = Stream.of("internal", "clock", "crdt", "protocol", "wire", "transport", "runtime")
                .map(this::within)
                .toArray(String[]::new);
        return noClasses()
                .that()
                .resideInAPackage(within("vertx"))
                .should()
                .dependOnClassesThat(resideInAnyPackage(internal).and(not(name(root + ".protocol.step.JoinState"))))
                .allowEmptyShould(true)
                .as("the Vert.x adapter uses only the public API");
    }

    private ArchRule pipelinesStartAtTheEdges() {
        DescribedPredicate<JavaMethodCall> start = DescribedPredicate.describe(
                "subscribe without handing the subscription on",
                call -> call.getTarget().getName().equals("subscribe")
                        && call.getTarget().getRawReturnType().isEquivalentTo(Disposable.class));
        return noClasses()
                .that()
                .resideOutsideOfPackages(
                        within("transport.rsocket"),
                        within("runtime.lease"),
                        within("runtime.limit"),
                        within("simulation"),
                        within("cache"),
                        within("vertx"),
                        within("spring"))
                .and()
                .doNotHaveFullyQualifiedName(root + ".runtime.node.NodeBinder")
                .and()
                .doNotHaveFullyQualifiedName(root + ".runtime.node.AtomicLoop")
                .and()
                .doNotHaveFullyQualifiedName(root + ".runtime.store.LeasedReader")
                .and()
                .doNotHaveFullyQualifiedName(root + ".runtime.call.PeerConfirmer")
                .should()
                .callMethodWhere(start)
                .allowEmptyShould(true)
                .as(
                        "pipelines start only where a node, a connection, a lease, a simulation, a cache, an adapter or an application starts");
    }

    private ArchRule only(String library, String... packages) {
        String[] allowed = Stream.of(packages).map(this::within).toArray(String[]::new);
        var outside = noClasses().that().resideOutsideOfPackages(allowed).should();
        var rule = library.endsWith("..")
                ? outside.dependOnClassesThat().resideInAPackage(library)
                : outside.dependOnClassesThat().haveFullyQualifiedName(library);
        return rule.allowEmptyShould(true).as(library + " only in " + shown(List.of(packages)));
    }

    private String within(String part) {
        return part.isEmpty() ? root : root + "." + part + "..";
    }

    private static String shown(List<String> packages) {
        return String.join(
                ", ",
                packages.stream().map(part -> part.isEmpty() ? "(root)" : part).toList());
    }
}
