package dev.grapevine.spring.console;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A part of a list, which bounds the size of a response. */
record Page<T>(int total, int offset, List<T> items) {

    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_LIMIT = 500;

    static <S, T> Page<T> of(List<S> all, @Nullable Integer offset, @Nullable Integer limit, Function<S, T> view) {
        int size = limit == null ? DEFAULT_LIMIT : limit;
        if ((offset != null && offset < 0) || size < 1 || size > MAX_LIMIT) {
            throw new IllegalArgumentException("offset must not be negative, and limit must be 1 to " + MAX_LIMIT);
        }
        int from = offset == null ? 0 : Math.min(offset, all.size());
        List<S> part = all.subList(from, Math.min(all.size(), from + size));
        return new Page<>(all.size(), from, part.stream().map(view).toList());
    }
}
