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

/** The public API is the list of types in the Javadoc's overview. The Javadoc must publish exactly these. */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PublicApiTest {

    private static final String ROOT = "dev.grapevine";

    private final JavaClasses main = new ClassFileImporter()
            .withImportOption(location -> !location.contains("/test-classes/"))
            .importPackages(ROOT);

    private final Set<String> listed = Pattern.compile("\\{@link ([\\w.]+)}")
            .matcher(Files.readString(Path.of("src/main/javadoc/overview.html")))
            .results()
            .map(link -> link.group(1))
            .collect(Collectors.toSet());

    PublicApiTest() throws IOException {}

    @Test
    void publicSignaturesNameOnlyTypesOfTheApi() {
        Set<String> missing = new TreeSet<>();
        main.stream().filter(type -> isListed(type) && isVisible(type)).forEach(type -> named(type)
                .filter(other -> other.getPackageName().startsWith(ROOT) && !isListed(other))
                .forEach(other -> missing.add(other.getName() + ", named by " + type.getName())));
        assertThat(missing)
                .as("types in public signatures that the overview does not list")
                .isEmpty();
    }

    @Test
    void exactlyThePackagesThatTheJavadocExcludesOrDoesNotLintSayThatTheyAreInternal() throws Exception {
        List<String> excluded = excludedPackages();
        Pattern unlinted = unlintedPackages();

        assertThat(main.stream().map(JavaClass::getPackageName).distinct())
                .isNotEmpty()
                .allSatisfy(name -> {
                    Path info = Path.of("src/main/java", name.replace('.', '/'), "package-info.java");
                    assertThat(Files.readString(info).matches("(?s)/[*\\s]+Internal.*"))
                            .as("%s is marked as internal", name)
                            .isEqualTo(excluded.contains(name)
                                    || unlinted.matcher(name).matches());
                });
    }

    @Test
    void theOverviewLinksToExactlyTheTypesThatTheJavadocPublishes() throws Exception {
        List<String> excluded = excludedPackages();

        assertThat(publicTypes()
                        .filter(type -> !excluded.contains(type.getPackageName()) && !isHidden(type))
                        .map(JavaClass::getName))
                .as("public types outside the excluded packages whose comment lacks @hidden")
                .containsExactlyInAnyOrderElementsOf(listed);
    }

    @Test
    void theJavadocExcludesExactlyThePackagesWithoutApi() throws Exception {
        Set<String> internal = main.stream().map(JavaClass::getPackageName).collect(Collectors.toSet());
        publicTypes().filter(this::isListed).map(JavaClass::getPackageName).forEach(internal::remove);

        assertThat(excludedPackages()).containsExactlyInAnyOrderElementsOf(internal);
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

    /** The indentation tells the type's own tag from that of a member. */
    private static boolean isHidden(JavaClass type) {
        return source(type).contains(" * @hidden");
    }

    /** Reads the comment above the first line of a method. */
    private static boolean isHidden(JavaMember member) {
        if (!member.getOwner().isTopLevelClass()) {
            return false;
        }
        List<String> above = source(member.getOwner())
                .subList(0, member.getSourceCodeLocation().getLineNumber());
        return above.lastIndexOf("     * @hidden") > above.lastIndexOf("");
    }

    private static List<String> source(JavaClass type) {
        try {
            return Files.readAllLines(Path.of("src/main/java", file(type)));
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

    /** The mostly internal packages, which hold a few types of the API. */
    private static Pattern unlintedPackages() throws Exception {
        String prefix = "-Xdoclint/package:";
        return Pattern.compile(pom("//additionalOption[starts-with(., '" + prefix + "')]")
                .flatMap(option -> Stream.of(option.substring(prefix.length()).split(",")))
                .map(name -> name.substring(1).replace(".", "\\.").replace("*", ".+"))
                .collect(Collectors.joining("|")));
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

    private boolean isListed(JavaClass type) {
        return listed.contains(type.getName().replaceFirst("\\$.*", ""));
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
                .filter(member -> isVisible(member.getModifiers()) && !isHidden(member))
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
