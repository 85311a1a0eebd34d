package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.YamlMapFactoryBean;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** The manifest of docs/operations/kubernetes.md, and what the application says there. */
@Tag("ci")
@Tag("real-time")
class KubernetesGuideTest {

    private static final String MANIFEST = Guides.text("kubernetes.yaml");
    private static final String CERT_MANAGER = Guides.text("kubernetes-cert-manager.yaml");
    private static final JsonNode CERT_MANAGER_POD =
            resource(Guides.blocks("kubernetes.md", "yaml").get(2));
    private static final JsonNode STATEFUL_SET = resource(Guides.text("kubernetes-statefulset.yaml"));

    private static List<JsonNode> resources(String manifest) {
        return Pattern.compile("^---$", Pattern.MULTILINE)
                .splitAsStream(manifest)
                .map(KubernetesGuideTest::resource)
                .toList();
    }

    private static JsonNode resource(String yaml) {
        YamlMapFactoryBean reader = new YamlMapFactoryBean();
        reader.setResources(new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)));
        return JsonMapper.shared().valueToTree(reader.getObject());
    }

    /** Reads it as the Java client of Kubernetes does, whose classes are made from its schema. */
    private static void requireValid(JsonNode resource) throws ReflectiveOperationException {
        Class.forName("io.kubernetes.client.openapi.models.V1"
                        + resource.get("kind").asString())
                .getMethod("fromJson", String.class)
                .invoke(null, resource.toString());
    }

    private static JsonNode named(String kind, String name) {
        return resources(MANIFEST + "---\n" + CERT_MANAGER).stream()
                .filter(each -> each.at("/kind").asString().equals(kind)
                        && each.at("/metadata/name").asString().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theManifestKeepsToTheSchemaOfKubernetes() throws ReflectiveOperationException {
        List<JsonNode> own = resources(MANIFEST);
        assertThat(own)
                .extracting(each -> each.at("/kind").asString())
                .containsExactly("Service", "Service", "Deployment", "PodDisruptionBudget", "NetworkPolicy");
        for (JsonNode resource : own) {
            requireValid(resource);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "publishNotReadyAddresses, publishUnreadyAddresses, publishUnreadyAddresses",
        "containerPort: 7946, containerPort: gossip, gossip",
        "seconds: 5, second: 5, second",
        "containerPort: 8080, hostPort: 8080, The required field `containerPort`"
    })
    void aMistakeInTheManifestWouldBeFound(String right, String wrong, String named) {
        String broken = MANIFEST.replace(right, wrong);
        assertThat(broken).isNotEqualTo(MANIFEST);
        assertThatThrownBy(() -> {
                    for (JsonNode resource : resources(broken)) {
                        requireValid(resource);
                    }
                })
                .hasStackTraceContaining(named);
    }

    @Test
    void whatBelongsTogetherHasTheSameNames() {
        JsonNode pod = named("Deployment", "orders").at("/spec/template");
        JsonNode seed = named("Service", "orders-headless").at("/spec");
        assertThat(seed.at("/selector")).isEqualTo(pod.at("/metadata/labels"));
        assertThat(seed.at("/ports/0/port")).isEqualTo(pod.at("/spec/containers/0/ports/1/containerPort"));
        assertThat(named("Certificate", "orders").at("/spec/secretName"))
                .isEqualTo(CERT_MANAGER_POD.at("/volumes/0/secret/secretName"));
        JsonNode secret = pod.findValue("secretKeyRef");
        assertThat(List.of(MANIFEST, Guides.text("kubernetes.md")))
                .allMatch(text -> text.contains(
                        "create secret generic " + secret.at("/name").asString() + " --from-literal="
                                + secret.at("/key").asString() + "="));
    }

    @Test
    void theStatefulSetKeepsToTheSchemaAndStoresOnItsClaim() throws ReflectiveOperationException {
        requireValid(STATEFUL_SET);
        JsonNode spec = STATEFUL_SET.at("/spec");
        JsonNode container = spec.at("/template/spec/containers/0");
        assertThat(named("Service", spec.at("/serviceName").asString())
                        .at("/spec/clusterIP")
                        .asString())
                .isEqualTo("None");
        assertThat(container.at("/volumeMounts/0/name")).isEqualTo(spec.at("/volumeClaimTemplates/0/metadata/name"));
        assertThat(container.at("/env/0/name").asString()).isEqualTo("GRAPEVINE_STORAGE_PATH");
        assertThat(container.at("/env/0/value")).isEqualTo(container.at("/volumeMounts/0/mountPath"));
    }

    @Test
    void theStatefulSetHasThePodOfTheDeploymentExceptForItsStorage() {
        JsonNode deployment = named("Deployment", "orders").at("/spec");
        deployment.at("/template/spec/topologySpreadConstraints").forEach(each -> ((ObjectNode) each)
                .remove("matchLabelKeys"));
        JsonNode pod = STATEFUL_SET.at("/spec/template").deepCopy();
        pod.withObject("/spec").remove("securityContext");
        pod.at("/spec/topologySpreadConstraints")
                .forEach(each -> each.withObject("/labelSelector").remove("matchExpressions"));
        pod.withArray("/spec/containers/0/env").remove(0);
        pod.withObject("/spec/containers/0").remove("volumeMounts");
        pod.withObject("/spec/containers/0/startupProbe").put("failureThreshold", 60);

        assertThat(pod).isEqualTo(deployment.at("/template"));
        assertThat(STATEFUL_SET.at("/spec/selector")).isEqualTo(deployment.at("/selector"));
    }

    @Test
    void thePodsAreSpreadOverNodesAndPreferablyOverZones() {
        JsonNode pod = named("Deployment", "orders").at("/spec/template");
        assertThat(pod.at("/spec/topologySpreadConstraints"))
                .allSatisfy(each ->
                        assertThat(each.at("/labelSelector/matchLabels")).isEqualTo(pod.at("/metadata/labels")))
                .extracting(each -> each.at("/topologyKey").asString() + " "
                        + each.at("/whenUnsatisfiable").asString())
                .containsExactly("kubernetes.io/hostname DoNotSchedule", "topology.kubernetes.io/zone ScheduleAnyway");
    }

    @Test
    void thePodIsRestrictedAndHasResources() {
        JsonNode container = named("Deployment", "orders").at("/spec/template/spec/containers/0");
        JsonNode security = container.at("/securityContext");
        assertThat(security.at("/runAsNonRoot").toString()).isEqualTo("true");
        assertThat(security.at("/allowPrivilegeEscalation").toString()).isEqualTo("false");
        assertThat(security.at("/capabilities/drop/0").asString()).isEqualTo("ALL");
        assertThat(security.at("/seccompProfile/type").asString()).isEqualTo("RuntimeDefault");
        assertThat(container.at("/resources/requests").propertyNames()).containsExactly("cpu", "memory");
        assertThat(container.at("/resources/limits/memory")).isEqualTo(container.at("/resources/requests/memory"));
    }

    @Test
    void theDeploymentExpectsItsReplicas() {
        assertThat(expectedMembers().at("/name").asString()).isEqualTo("GRAPEVINE_EXPECTEDMEMBERS");
        assertThat(expectedMembers().at("/value").asInt())
                .isEqualTo(named("Deployment", "orders").at("/spec/replicas").asInt());
    }

    private static JsonNode expectedMembers() {
        return named("Deployment", "orders").at("/spec/template/spec/containers/0/env/0");
    }

    @Test
    void theCaKeepsItsKeyAndOutlivesTheCertificatesItSigns() {
        JsonNode leaf = named("Certificate", "orders").at("/spec");
        JsonNode ca = named("Certificate", "orders-ca").at("/spec");
        assertThat(named("Issuer", leaf.at("/issuerRef/name").asString()).at("/spec/ca/secretName"))
                .isEqualTo(ca.at("/secretName"));
        assertThat(ca.at("/privateKey/rotationPolicy").asString()).isEqualTo("Never");
        assertThat(Duration.parse("PT" + ca.at("/renewBefore").asString()))
                .isGreaterThan(Duration.parse("PT" + leaf.at("/duration").asString()))
                .isLessThan(Duration.parse("PT" + ca.at("/duration").asString()));
        assertThat(leaf.at("/usages").toString()).contains("server auth", "client auth");
    }

    @ParameterizedTest
    @CsvSource({"false, grapevine-secret", "true, orders"})
    void podsWithTheSettingsOfTheGuideMeetByTls(boolean certManager, String certified, @TempDir Path folder)
            throws Exception {
        X509Bundle authority = Certificates.authority("cluster-ca");
        X509Bundle own = Certificates.signed(authority, "orders");
        Files.writeString(folder.resolve("ca.crt"), authority.getCertificatePEM());
        Files.writeString(folder.resolve("tls.crt"), own.getCertificatePEM());
        Files.writeString(folder.resolve("tls.key"), own.getPrivateKeyPEM());

        try (ConfigurableApplicationContext first =
                start(folder.toString(), folder, variables("orders-7d4b9c-aaaaa", "", certManager))) {
            Grapevine one = first.getBean(Grapevine.class);
            one.ready().block(Duration.ofSeconds(20)); // without the other expected members
            assertThat(one.cluster()).isEqualTo("orders.staging");
            String seed = one.self().address().toString();
            try (ConfigurableApplicationContext second =
                    start(folder.toString(), folder, variables("orders-7d4b9c-bbbbb", seed, certManager))) {
                second.getBean(Grapevine.class).ready().block(Duration.ofSeconds(20));
                List<Member> met =
                        one.views().filter(members -> members.size() == 2).blockFirst(Duration.ofSeconds(20));
                assertThat(met).extracting(Member::name).contains("orders-7d4b9c-aaaaa", "orders-7d4b9c-bbbbb");
                assertThat(second.getBean(Grapevine.class)
                                .currentTls()
                                .orElseThrow()
                                .names())
                        .containsExactly(certified);
            }
        }
    }

    @Test
    void thePrintedPropertiesDoNotBreakAnApplicationInAnotherPod(@TempDir Path folder) throws IOException {
        try (ConfigurableApplicationContext runner = start("/etc/orders-tls", folder, Map.of())) {
            assertThat(runner.getBean(Grapevine.class).currentTls()).isEmpty();
        }
    }

    /** Returns the container's environment as a kubelet would set it, with other seeds. */
    private static Map<String, Object> variables(String pod, String seeds, boolean certManager) {
        Map<String, String> fields = Map.of("metadata.namespace", "staging", "metadata.name", pod);
        Map<String, Object> variables = new HashMap<>();
        for (JsonNode variable : named("Deployment", "orders").at("/spec/template/spec/containers/0/env")) {
            String value = variable.has("value")
                    ? variable.get("value").asString()
                    : fields.getOrDefault(
                            variable.at("/valueFrom/fieldRef/fieldPath").asString(""), "s".repeat(44));
            variables.put(
                    variable.get("name").asString(),
                    Pattern.compile("\\$\\((\\w+)\\)")
                            .matcher(value.replace("orders-headless:7946", seeds))
                            .replaceAll(reference -> String.valueOf(variables.get(reference.group(1)))));
        }
        if (certManager) {
            variables.remove("GRAPEVINE_SECRET");
            JsonNode profile = CERT_MANAGER_POD.at("/containers/0/env/0");
            variables.put(profile.get("name").asString(), profile.get("value").asString());
        }
        return variables;
    }

    private static ConfigurableApplicationContext start(String mount, Path folder, Map<String, Object> variables)
            throws IOException {
        String guide = Guides.blocks("kubernetes.md", "yaml").get(1);
        Path properties = Files.writeString(folder.resolve("orders.yaml"), guide.replace("/etc/orders-tls", mount));
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("pod-systemEnvironment", variables));
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .environment(environment)
                .properties(Map.of(
                        "spring.config.location", properties.toUri().toString(),
                        "spring.main.cloud-platform", "kubernetes",
                        "spring.application.name", "orders",
                        "grapevine.bind", "127.0.0.1:0"))
                .run("--grapevine.maps.ready-grace-period=0s");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}
}
