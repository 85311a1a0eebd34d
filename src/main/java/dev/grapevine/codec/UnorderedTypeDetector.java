package dev.grapevine.codec;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonAnyFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonArrayFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonMapFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;

/**
 * Determines whether the JSON of a type can contain a map or set. Types that Jackson cannot describe are assumed to.
 */
final class UnorderedTypeDetector extends JsonFormatVisitorWrapper.Base {

    private final JsonMapper mapper;
    private final JavaType root;
    private final Set<JavaType> visited = new HashSet<>();
    private boolean found;

    private UnorderedTypeDetector(JsonMapper mapper, JavaType root) {
        this.mapper = mapper;
        this.root = root;
    }

    static boolean detect(JsonMapper mapper, JavaType type) {
        UnorderedTypeDetector detector = new UnorderedTypeDetector(mapper, type);
        try {
            detector.visit(type);
        } catch (JacksonException invalidDefinition) {
            return true; // encode reports the error if a value is affected
        }
        return detector.found;
    }

    private void visit(JavaType type) {
        found |= type.isJavaLangObject();
        if (!found && visited.add(type)) {
            mapper.acceptJsonFormatVisitor(type, this);
        }
    }

    @Override
    public @Nullable JsonAnyFormatVisitor expectAnyFormat(JavaType type) {
        found = true;
        return null;
    }

    @Override
    public @Nullable JsonMapFormatVisitor expectMapFormat(JavaType type) {
        found = true;
        return null;
    }

    @Override
    public @Nullable JsonArrayFormatVisitor expectArrayFormat(JavaType type) {
        if (type.isArrayType() || type.isTypeOrSubTypeOf(List.class)) {
            visit(type.getContentType());
        } else {
            found = true;
        }
        return null;
    }

    @Override
    public JsonObjectFormatVisitor expectObjectFormat(JavaType type) {
        // A subclass can add properties. Only a root without type information is written as its declared type.
        found |= !type.isFinal() && (!type.equals(root) || getContext().findTypeSerializer(type) != null);
        found |= getContext().introspectBeanDescription(type).findAnyGetter() != null;
        return new JsonObjectFormatVisitor.Base(getContext()) {
            @Override
            public void property(BeanProperty property) {
                visit(property.getType());
            }

            @Override
            public void optionalProperty(BeanProperty property) {
                visit(property.getType());
            }
        };
    }
}
