package dev.grapevine.spring.web;

import dev.grapevine.spring.web.StreamEvent.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;

/** A client that remembers its cursor and everything that it received. */
final class Browser<T> {
    final List<StreamEvent<T>> events = new ArrayList<>();

    @Nullable String cursor;

    private Disposable connection = Disposables.disposed();
    private final Consumer<StreamEvent<T>> listener;

    Browser() {
        this(event -> {});
    }

    Browser(Consumer<StreamEvent<T>> listener) {
        this.listener = listener;
    }

    void connect(BrowserStream<T> stream) {
        disconnect();
        connection = stream.resume(cursor).subscribe(event -> {
            cursor = event.cursor();
            events.add(event);
            listener.accept(event);
        });
    }

    void disconnect() {
        connection.dispose();
    }

    boolean isConnected() {
        return !connection.isDisposed();
    }

    /** Returns the values and the kinds of the other events, apart from heartbeats. */
    List<Object> seen() {
        return events.stream()
                .filter(event -> event.kind() != Kind.HEARTBEAT)
                .<Object>map(event -> event.value() == null ? event.kind() : event.value())
                .toList();
    }
}
