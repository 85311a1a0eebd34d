package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Flux;

/** Applications whose nodes are secured by a bundle, over loopback. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class GrapevineTlsTest {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final X509Bundle ROOT = Certificates.authority("root");
    private static final String PEM = "spring.ssl.bundle.pem.own.";

    @TempDir
    Path folder;

    private final Queue<String> refused = new ConcurrentLinkedQueue<>();

    private final ApplicationContextRunner plain = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class, SslAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=secure", "grapevine.bind=127.0.0.1:0")
            .withBean(GrapevineObserver.class, this::observer);

    private GrapevineObserver observer() {
        return new GrapevineObserver() {
            @Override
            public void rejected(RejectReason reason, String detail) {
                if (reason == RejectReason.NOT_TRUSTED) {
                    refused.add(detail);
                }
            }
        };
    }

    private String file(String name, String text) {
        try {
            return Files.writeString(folder.resolve(name), text).toString();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Each certificate has files of its own, since a running application may watch them. */
    private String[] bundle(X509Bundle own) {
        String name = own.getCertificate().getSerialNumber().toString(16);
        return new String[] {
            PEM + "keystore.certificate=" + file(name + ".crt", own.getCertificatePEM()),
            PEM + "keystore.private-key=" + file(name + ".key", own.getPrivateKeyPEM()),
            PEM + "truststore.certificate=" + file("ca.crt", ROOT.getCertificatePEM())
        };
    }

    private ApplicationContextRunner secured(X509Bundle own) {
        return plain.withPropertyValues(bundle(own)).withPropertyValues("grapevine.tls.bundle=own");
    }

    private static String seeds(Grapevine node) {
        return "grapevine.seeds=" + node.self().address();
    }

    private static void awaitMembers(Grapevine node, int count) {
        assertThat(node.views().filter(members -> members.size() == count).blockFirst(SOON))
                .hasSize(count);
    }

    private void awaitRefusal(String words) {
        Boolean isThere = Flux.interval(Duration.ofMillis(10))
                .map(tick -> refused.stream().anyMatch(detail -> detail.contains(words)))
                .takeUntil(found -> found)
                .take(SOON)
                .blockLast();
        assertThat(isThere).as("%s among %s", words, refused).isTrue();
    }

    @Test
    void aMisspeltPropertyDoesNotOpenTheClusterToEverybody() {
        plain.withPropertyValues("grapevine.tls.bundel=own")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessageContaining("grapevine.tls.bundel"));
    }

    @Test
    void applicationsWithABundleMeetAndAStrangerIsRefused(CapturedOutput output) {
        X509Bundle stranger = Certificates.signed(Certificates.authority("stranger"), "orders");
        secured(Certificates.signed(ROOT, "orders")).run(first -> {
            Grapevine one = first.getBean(Grapevine.class);
            secured(Certificates.signed(ROOT, "orders"))
                    .withPropertyValues(seeds(one))
                    .run(second -> {
                        awaitMembers(one, 2);
                        awaitMembers(second.getBean(Grapevine.class), 2);
                        assertThat(refused).isEmpty();
                        secured(stranger).withPropertyValues(seeds(one)).run(third -> {
                            awaitRefusal("its certificate is not signed by a trusted CA");
                            assertThat(third.getBean(Grapevine.class).members()).hasSize(1);
                        });
                        plain.withPropertyValues(seeds(one)).run(fourth -> {
                            awaitRefusal("connected without TLS");
                            assertThat(fourth.getBean(Grapevine.class).members())
                                    .hasSize(1);
                        });
                        assertThat(one.members()).hasSize(2);
                    });
        });
        assertThat(output).doesNotContain("unknown property 'grapevine.tls");
    }

    @Test
    @Tag("full")
    void aBundleThatIsReloadedIsUsedByTheRunningNode(CapturedOutput output) {
        X509Bundle other = Certificates.authority("other");
        secured(Certificates.signed(ROOT, "orders"))
                .withPropertyValues(
                        PEM + "truststore.certificate=" + file("trusted.crt", ROOT.getCertificatePEM()),
                        PEM + "reload-on-update=true",
                        "spring.ssl.bundle.watch.file.quiet-period=50ms")
                .run(first -> {
                    Grapevine one = first.getBean(Grapevine.class);
                    secured(Certificates.signed(other, "orders"))
                            .withPropertyValues(seeds(one))
                            .run(second -> {
                                awaitRefusal("its certificate is not signed by a trusted CA");
                                assertThat(one.members()).hasSize(1);
                                file("trusted.crt", ROOT.getCertificatePEM() + other.getCertificatePEM());
                                awaitMembers(one, 2);
                            });
                });
        assertThat(output).doesNotContain("doesn't support SSL reloading");
    }

    @Test
    void whileTlsIsOptionalAnApplicationWithoutItTakesPart() {
        secured(Certificates.signed(ROOT, "orders"))
                .withPropertyValues("grapevine.tls.mode=optional")
                .run(first -> {
                    Grapevine one = first.getBean(Grapevine.class);
                    plain.withPropertyValues(seeds(one)).run(second -> awaitMembers(one, 2));
                });
    }

    @Test
    void peersOfOtherNamesAreLetInIfTheyAreListed() {
        secured(Certificates.signed(ROOT, "orders"))
                .withPropertyValues("grapevine.tls.peer-names=stock, Orders")
                .run(first -> {
                    Grapevine one = first.getBean(Grapevine.class);
                    secured(Certificates.signed(ROOT, "stock"))
                            .withPropertyValues(seeds(one), "grapevine.tls.peer-names=orders")
                            .run(second -> awaitMembers(one, 2));
                    secured(Certificates.signed(ROOT, "bills"))
                            .withPropertyValues(seeds(one), "grapevine.tls.peer-names=orders")
                            .run(third -> awaitRefusal("its certificate is for [bills]"));
                });
    }

    @Test
    void everyRuleOfTheApplicationHasToAgree() {
        X509Bundle own = Certificates.signed(ROOT, "orders");
        secured(own)
                .withBean("byName", GrapevineAdmission.class, () -> (names, peer) -> names.contains("orders"))
                .withBean(
                        "byLabel",
                        GrapevineAdmission.class,
                        () -> (names, peer) -> "live".equals(peer.metadata().get("stage")))
                .run(first -> {
                    Grapevine one = first.getBean(Grapevine.class);
                    secured(own).withPropertyValues(seeds(one)).run(trial -> {
                        awaitRefusal("rejected by the admission rule");
                        assertThat(one.members()).hasSize(1);
                    });
                    secured(own)
                            .withPropertyValues(seeds(one), "grapevine.metadata.stage=live")
                            .run(live -> awaitMembers(one, 2));
                });
    }

    @Test
    void withoutABundleNothingChangesAndARuleThatIsNotAskedIsTold(CapturedOutput output) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
                .withPropertyValues("grapevine.cluster=secure", "grapevine.bind=127.0.0.1:0")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output).doesNotContain("GrapevineAdmission");
        plain.withBean(GrapevineAdmission.class, () -> (names, peer) -> false).run(first -> {
            Grapevine one = first.getBean(Grapevine.class);
            plain.withPropertyValues(seeds(one)).run(second -> awaitMembers(one, 2));
        });
        assertThat(output).contains("GrapevineAdmission beans are ignored because 'grapevine.tls.bundle' is not set");
    }

    @ParameterizedTest
    @CsvSource({
        "grapevine.tls.bundle=other, the SSL bundle 'other' does not exist",
        "grapevine.tls.bundle=, Name a bundle under 'spring.ssl.bundle'",
        "grapevine.tls.mode=optional, Name a bundle under 'spring.ssl.bundle'",
        "grapevine.tls.peer-names[0]=orders, Name a bundle under 'spring.ssl.bundle'",
        "grapevine.tls.mode=maybe, grapevine.tls.mode"
    })
    void badPropertiesFailTheStartWithAWordOfWhatIsMissingAndNoStackTrace(
            String property, String reason, CapturedOutput output) {
        assertThat(start(property)).isNotNull();
        assertThat(output)
                .contains("APPLICATION FAILED TO START", "grapevine.tls.", reason)
                .doesNotContain("\tat ");
    }

    @Test
    void aCertificateWithoutANameFailsTheStart() {
        X509Bundle nameless = Certificates.authority("nameless");
        secured(nameless).run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("grapevine.tls.bundle")
                .hasMessageContaining("subjectAltName"));
        secured(nameless).withPropertyValues("grapevine.tls.peer-names=orders").run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("the common name does not count"));
    }

    @Test
    void filesOfACustomizerThatCannotBeUsedAreNotTakenForABadAddress() {
        Path none = folder.resolve("none.pem");
        plain.withBean(GrapevineBuilderCustomizer.class, () -> builder -> builder.tls(Tls.files(none, none, none)))
                .run(context -> assertThat(new GrapevineBindFailureAnalyzer().analyze(context.getStartupFailure()))
                        .satisfies(analysis -> {
                            assertThat(analysis.getDescription()).contains(none + " does not exist");
                            assertThat(analysis.getAction()).doesNotContain("grapevine.bind");
                        }));
    }

    @ParameterizedTest
    @CsvSource({
        "grapevine.tls, true",
        "grapevine.tls, own",
        "grapevine.ssl.bundle, own",
        "grapevine.ssl.enabled, true",
        "grapevine.ssl.bundle, ''",
        "grapevine.ssl.key-store-password, secret"
    })
    void aPropertyThatOnlySeemsToEnableTlsFailsTheStart(String property, String value) {
        plain.withPropertyValues(property + "=" + value).run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll(property, "grapevine.tls.bundle")
                .hasMessageNotContaining("secret"));
    }

    @Test
    void propertiesThatDisableTlsAskForNothing() {
        plain.withPropertyValues("grapevine.tls=false", "grapevine.ssl.enabled=false", "grapevine.ssl.bundle=own")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @CsvSource({", false", "OPTIONAL, false", "REQUIRED, true"})
    void anOwnNodeStartsOnlyWithTheTlsThatThePropertiesAskFor(Tls.Mode mode, boolean starts, CapturedOutput output) {
        X509Bundle own = Certificates.signed(ROOT, "orders");
        Grapevine node = Grapevine.builder("secure")
                .bind("127.0.0.1:0")
                .tls(mode == null ? null : Certificates.tls(own, ROOT).withMode(mode))
                .build();
        secured(own).withBean(Grapevine.class, () -> node).run(context -> {
            assertThat(context.getStartupFailure() == null).isEqualTo(starts);
            assertThat(node.currentState() != JoinState.STOPPED).isEqualTo(starts);
            assertThat(output.toString().contains("has its own TLS settings")).isEqualTo(starts);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "enabled-protocols, TLSv1.3, TLSv1.2, protocol versions",
        "ciphers, TLS_AES_256_GCM_SHA384, TLS_AES_128_GCM_SHA256, cipher suites"
    })
    @Tag("full")
    void theOptionsOfABundleApply(String option, String enabled, String other, String cause) {
        ApplicationContextRunner restricted = secured(Certificates.signed(ROOT, "orders"))
                .withPropertyValues(PEM + "options." + option + "=" + enabled);
        restricted.run(first -> {
            Grapevine one = first.getBean(Grapevine.class);
            restricted
                    .withPropertyValues(seeds(one), PEM + "options." + option + "=" + other)
                    .run(second -> awaitRefusal("the peer rejected the " + cause));
            restricted.withPropertyValues(seeds(one)).run(second -> awaitMembers(one, 2));
        });
    }

    private static Throwable start(String property) {
        try {
            new SpringApplicationBuilder(App.class)
                    .web(WebApplicationType.NONE)
                    .properties("grapevine.cluster=secure", "grapevine.bind=127.0.0.1:0", property)
                    .run()
                    .close();
            return null;
        } catch (RuntimeException expected) {
            return expected;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({GrapevineAutoConfiguration.class, SslAutoConfiguration.class})
    static class App {}
}
