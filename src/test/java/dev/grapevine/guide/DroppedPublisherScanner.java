package dev.grapevine.guide;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.tools.Diagnostic;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** Reports a publisher that nothing can subscribe to: a discarded result, or a {@code Mono} in an unused local variable. */
@NullMarked
final class DroppedPublisherScanner extends TreePathScanner<@Nullable Void, @Nullable Void> {

    private final JavacTask task;
    private final Trees trees;
    private final CompilationUnitTree unit;
    private final Map<Element, Tree> unusedMonos = new LinkedHashMap<>();

    DroppedPublisherScanner(JavacTask task, CompilationUnitTree unit) {
        this.task = task;
        this.trees = Trees.instance(task);
        this.unit = unit;
    }

    @Override
    public @Nullable Void visitCompilationUnit(CompilationUnitTree tree, @Nullable Void unused) {
        super.visitCompilationUnit(tree, null);
        unusedMonos.values().forEach(this::report);
        return null;
    }

    @Override
    public @Nullable Void visitExpressionStatement(ExpressionStatementTree tree, @Nullable Void unused) {
        checkDiscarded(tree.getExpression());
        return super.visitExpressionStatement(tree, null);
    }

    @Override
    public @Nullable Void visitLambdaExpression(LambdaExpressionTree tree, @Nullable Void unused) {
        if (isVoidFunction()) {
            checkDiscarded(tree.getBody());
        }
        return super.visitLambdaExpression(tree, null);
    }

    @Override
    public @Nullable Void visitMemberReference(MemberReferenceTree tree, @Nullable Void unused) {
        if (isVoidFunction()
                && trees.getElement(getCurrentPath()) instanceof ExecutableElement method
                && is(method.getReturnType(), Publisher.class)) {
            report(tree);
        }
        return super.visitMemberReference(tree, null);
    }

    @Override
    public @Nullable Void visitVariable(VariableTree tree, @Nullable Void unused) {
        Element variable = trees.getElement(getCurrentPath());
        if (variable != null && variable.getKind() == ElementKind.LOCAL_VARIABLE && is(variable.asType(), Mono.class)) {
            unusedMonos.put(variable, tree);
        }
        return super.visitVariable(tree, null);
    }

    @Override
    public @Nullable Void visitIdentifier(IdentifierTree tree, @Nullable Void unused) {
        unusedMonos.remove(trees.getElement(getCurrentPath()));
        return null;
    }

    private void checkDiscarded(Tree child) {
        if (!(child instanceof AssignmentTree)
                && is(trees.getTypeMirror(new TreePath(getCurrentPath(), child)), Publisher.class)) {
            report(child);
        }
    }

    private boolean isVoidFunction() {
        return trees.getTypeMirror(getCurrentPath()) instanceof DeclaredType function
                && function.asElement() instanceof TypeElement type
                && ElementFilter.methodsIn(task.getElements().getAllMembers(type)).stream()
                        .anyMatch(method -> method.getModifiers().contains(Modifier.ABSTRACT)
                                && method.getReturnType().getKind() == TypeKind.VOID);
    }

    private boolean is(@Nullable TypeMirror type, Class<?> expected) {
        TypeMirror generic =
                task.getElements().getTypeElement(expected.getName()).asType();
        return type != null
                && type.getKind() == TypeKind.DECLARED
                && task.getTypes().isSubtype(type, task.getTypes().erasure(generic));
    }

    private void report(Tree tree) {
        trees.printMessage(Diagnostic.Kind.ERROR, "nothing subscribes to this publisher", tree, unit);
    }
}
