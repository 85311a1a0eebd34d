package dev.grapevine.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.w3c.dom.NodeList;

/** The build compares the packages and types that the pom lists with the released version. */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PublicApiTest {

    private static final String ROOT = "dev.grapevine";

    private final JavaClasses main = new ClassFileImporter()
            .withImportOption(location -> !location.contains("/test-classes/"))
            .importPackages(ROOT);

    @Test
    void everyTypeThatAPublicSignatureNamesIsComparedWithTheReleasedVersion() throws Exception {
        Set<String> listed = listed();
        Set<String> missing = new TreeSet<>();
        main.stream().filter(type -> isListed(type, listed) && isVisible(type)).forEach(type -> named(type)
                .filter(other -> other.getPackageName().startsWith(ROOT) && !isListed(other, listed))
                .forEach(other -> missing.add(other.getName() + ", named by " + type.getName())));
        assertThat(missing)
                .as("types in public signatures that the pom does not list for japicmp")
                .isEmpty();
    }

    @Test
    void exactlyThePackagesOutsideThePublicApiSayThatTheyAreInternal() throws Exception {
        Set<String> listed = listed();
        Path sources = Path.of("src/main/java");
        try (Stream<Path> files = Files.walk(sources)) {
            assertThat(files.filter(file -> file.toString().endsWith(".java"))
                            .map(Path::getParent)
                            .distinct())
                    .isNotEmpty()
                    .allSatisfy(directory -> {
                        String name = sources.relativize(directory).toString().replace(File.separatorChar, '.');
                        String comment = Files.readString(directory.resolve("package-info.java"));
                        assertThat(comment.matches("(?s)/[*\\s]+Internal.*"))
                                .as("%s is marked as internal", name)
                                .isEqualTo(!listed.contains(name));
                    });
        }
    }

    @Test
    void theJavadocOverviewLinksToExactlyThePublicTypes() throws Exception {
        List<String> types = apiTypes().map(JavaClass::getName).toList();

        Stream<String> linked = Pattern.compile("\\{@link ([\\w.]+)}")
                .matcher(Files.readString(Path.of("src/main/javadoc/overview.html")))
                .results()
                .map(link -> link.group(1));
        assertThat(linked.distinct()).containsExactlyInAnyOrderElementsOf(types);
    }

    @Test
    void theJavadocExcludesExactlyThePackagesWithoutApi() throws Exception {
        Set<String> internal = main.stream().map(JavaClass::getPackageName).collect(Collectors.toSet());
        apiTypes().map(JavaClass::getPackageName).forEach(internal::remove);

        assertThat(excludedPackages()).containsExactlyInAnyOrderElementsOf(internal);
    }

    @Test
    void internalTypesOfPublishedPackagesAreHidden() throws Exception {
        Set<String> listed = listed();
        List<String> excluded = excludedPackages();

        assertThat(publicTypes()
                        .filter(type -> !excluded.contains(type.getPackageName()))
                        .filter(type -> !isListed(type, listed) && !isHidden(type))
                        .map(JavaClass::getName))
                .as("internal types whose comment lacks @hidden")
                .isEmpty();
    }

    @Test
    void theJavadocExcludesTheFilesOfHiddenTypesWithNestedTypes() throws Exception {
        Stream<String> files = main.stream()
                .filter(PublicApiTest::isVisible)
                .flatMap(type -> type.getEnclosingClass().stream())
                .filter(outer -> outer.isTopLevelClass() && isHidden(outer))
                .map(PublicApiTest::file);

        assertThat(pom("//sourceFileExcludes/exclude"))
                .containsExactlyInAnyOrderElementsOf(files.distinct().toList());
    }

    private static String file(JavaClass type) {
        return type.getName().replace('.', '/') + ".java";
    }

    private Stream<JavaClass> publicTypes() {
        return main.stream().filter(type -> type.isTopLevelClass() && isVisible(type));
    }

    private Stream<JavaClass> apiTypes() throws Exception {
        Set<String> listed = listed();
        return publicTypes().filter(type -> isListed(type, listed) && !isHidden(type));
    }

    /** The indentation tells the type's own tag from that of a member. */
    private static boolean isHidden(JavaClass type) {
        try {
            return Files.readAllLines(Path.of("src/main/java", file(type))).contains(" * @hidden");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> excludedPackages() throws Exception {
        return pom("//plugin[artifactId='maven-javadoc-plugin']//excludePackageNames")
                .flatMap(names -> Stream.of(names.split(",")))
                .map(String::strip)
                .toList();
    }

    private static Stream<String> pom(String path) throws Exception {
        NodeList nodes = (NodeList) XPathFactory.newInstance()
                .newXPath()
                .evaluate(
                        path,
                        DocumentBuilderFactory.newInstance()
                                .newDocumentBuilder()
                                .parse(new File("pom.xml")),
                        XPathConstants.NODESET);
        return IntStream.range(0, nodes.getLength()).mapToObj(i -> nodes.item(i).getTextContent());
    }

    private static Set<String> listed() throws Exception {
        Set<String> listed =
                pom("//plugin[artifactId='japicmp-maven-plugin']//include").collect(Collectors.toSet());
        assertThat(listed).contains(ROOT);
        return listed;
    }

    private static boolean isListed(JavaClass type, Set<String> listed) {
        return listed.contains(type.getPackageName())
                || listed.contains(type.getName().replaceFirst("\\$.*", ""));
    }

    private static boolean isVisible(JavaClass type) {
        return isVisible(type.getModifiers())
                && type.getEnclosingClass().map(PublicApiTest::isVisible).orElse(true);
    }

    private static boolean isVisible(Set<JavaModifier> modifiers) {
        return (modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED))
                && !modifiers.contains(JavaModifier.SYNTHETIC);
    }

    /** The types that a user of this one can meet. */
    private static Stream<JavaClass> named(JavaClass type) {
        Stream<JavaType> header = Stream.of(
                        type.getSuperclass().stream(), type.getInterfaces().stream(), type.getTypeParameters().stream())
                .flatMap(types -> types);
        Stream<JavaClass> members = type.getMembers().stream()
                .filter(member -> isVisible(member.getModifiers()))
                .flatMap(PublicApiTest::signature);
        return Stream.concat(header.flatMap(part -> part.getAllInvolvedRawTypes().stream()), members)
                .map(JavaClass::getBaseComponentType);
    }

    private static Stream<JavaClass> signature(JavaMember member) {
        if (member instanceof JavaCodeUnit code) {
            return Stream.concat(code.getAllInvolvedRawTypes().stream(), code.getExceptionTypes().stream());
        }
        return ((JavaField) member).getAllInvolvedRawTypes().stream();
    }
}
