package dev.grapevine.guide;

import static java.util.stream.Collectors.joining;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.util.JavacTask;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.NullMarked;

/**
 * Compiles source files, or the Java blocks of a Markdown page. A block is a whole file, members of a class, or
 * statements.
 */
@NullMarked
final class ExampleCompiler implements AutoCloseable {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```java$(.*?)^ *```$");
    private static final Pattern IMPORT = Pattern.compile("(?m)^ *import .*?;");

    private final JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    // Shared, so that the jars of the class path are indexed once.
    private final StandardJavaFileManager files = javac.getStandardFileManager(null, null, StandardCharsets.UTF_8);
    private final List<String> options;

    ExampleCompiler(String classPath) {
        // An error must hide no other.
        options = List.of(
                "-proc:none",
                "-Xlint:deprecation,removal,unchecked",
                "-Xmaxerrs",
                "10000",
                "-XDshould-stop.ifError=FLOW",
                "-cp",
                classPath);
    }

    /** The tests' class path without the tests, whose classes no application has. */
    static String libraries() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !Path.of(entry).endsWith("test-classes"))
                .collect(joining(File.pathSeparator));
    }

    /**
     * Returns the errors, warnings and dropped publishers of a page, each with its line.
     *
     * @param context the imports and class members that the blocks may assume
     */
    List<String> problems(String page, String context) throws IOException {
        return compile(page, context).map(ExampleCompiler::describe).toList();
    }

    /** As {@link #problems}, without the warnings. */
    List<String> errors(String page, String context) throws IOException {
        return compile(page, context)
                .filter(ExampleCompiler::isError)
                .map(ExampleCompiler::describe)
                .toList();
    }

    /** Returns the errors of source files, each with its file's name and its line. */
    List<String> errors(List<Path> sources) throws IOException {
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        task(files.getJavaFileObjectsFromPaths(sources), diagnostics).analyze();
        return diagnostics.getDiagnostics().stream()
                .filter(ExampleCompiler::isError)
                .map(ExampleCompiler::describe)
                .toList();
    }

    private Stream<Diagnostic<? extends JavaFileObject>> compile(String page, String context) throws IOException {
        String imports = imports(context);
        List<Source> sources = new ArrayList<>();
        sources.add(new Source("context", imports + "class Context {" + withoutImports(context) + "\n}"));
        for (MatchResult block : BLOCK.matcher(page).results().toList()) {
            // With as many lines before it as on the page, so that the compiler reports the page's line numbers.
            String code = page.substring(0, block.start(1)).replaceAll("[^\n]", "") + block.group(1);
            sources.add(wrap(code, imports, "Example" + sources.size()));
        }

        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        JavacTask task = task(sources, diagnostics);
        Iterable<? extends CompilationUnitTree> units = task.parse();
        task.analyze();
        units.forEach(unit -> new DroppedPublisherScanner(task, unit).scan(unit, null));
        return diagnostics.getDiagnostics().stream();
    }

    private Source wrap(String code, String imports, String name) throws IOException {
        if (code.strip().startsWith("package ")) {
            return new Source("line", code);
        }
        String head = imports + imports(code) + "class " + name + " extends Context {";
        String body = withoutImports(code);
        Source statements =
                new Source("line", head + "Object run() throws Exception { if (true) {" + body + "} return null; }}");
        Source members = new Source("line", head + body + "}");
        return syntaxErrors(statements) <= syntaxErrors(members) ? statements : members;
    }

    private int syntaxErrors(Source source) throws IOException {
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        task(List.of(source), diagnostics).parse();
        return diagnostics.getDiagnostics().size();
    }

    private JavacTask task(
            Iterable<? extends JavaFileObject> sources, DiagnosticCollector<JavaFileObject> diagnostics) {
        return (JavacTask) javac.getTask(null, files, diagnostics, options, null, sources);
    }

    private static String imports(String code) {
        return IMPORT.matcher(code).results().map(MatchResult::group).collect(joining());
    }

    private static String withoutImports(String code) {
        return IMPORT.matcher(code).replaceAll("");
    }

    private static boolean isError(Diagnostic<?> problem) {
        return problem.getKind() == Diagnostic.Kind.ERROR;
    }

    private static String describe(Diagnostic<? extends JavaFileObject> problem) {
        JavaFileObject file = problem.getSource();
        String message = problem.getMessage(Locale.ROOT);
        if (file == null) {
            return message;
        }
        String label = file instanceof Source source
                ? source.label
                : Path.of(file.toUri()).getFileName().toString();
        return label + " " + problem.getLineNumber() + ": " + message;
    }

    @Override
    public void close() throws IOException {
        files.close();
    }

    private static final class Source extends SimpleJavaFileObject {

        private final String label;
        private final String code;

        Source(String label, String code) {
            super(URI.create("string:///Example.java"), Kind.SOURCE);
            this.label = label;
            this.code = code;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return code;
        }

        @Override
        public boolean isNameCompatible(String simpleName, Kind kind) {
            // A block has no file name that its public class could contradict.
            return !simpleName.endsWith("-info");
        }
    }
}
