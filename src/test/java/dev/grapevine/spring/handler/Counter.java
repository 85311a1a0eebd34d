package dev.grapevine.spring.handler;

import dev.grapevine.request.Request;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A superclass whose responder has a type that only the subclass tells. */
@NullMarked
abstract class Counter<T> {

    abstract long cents(T item);

    @GrapevineResponder("total")
    long total(Request<List<T>> basket) {
        return basket.value().stream().mapToLong(this::cents).sum();
    }
}
