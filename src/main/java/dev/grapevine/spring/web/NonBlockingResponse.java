package dev.grapevine.spring.web;

import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.context.request.async.AsyncWebRequest;
import org.springframework.web.context.request.async.WebAsyncUtils;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * Writes a browser stream with the servlet container's non-blocking output. Spring MVC writes events on a small shared
 * pool, where each client that does not read would otherwise hold a thread. MVC requests one event at a time, and that
 * request is held back until the container has taken the last event, so at most one is buffered here.
 *
 * <p>Until a browser stream opens in a response, its demand and its output pass through unchanged.
 *
 * <p>Over HTTP/1.1, Tomcat disconnects a client that does not read after {@code server.tomcat.connection-timeout}.
 */
final class NonBlockingResponse extends HttpServletResponseWrapper
        implements WriteListener, StalledResponseCloser.Response {

    private enum Output {
        UNCHANGED,
        SWITCHING,
        NON_BLOCKING,
        /** A filter's or a mock's output stream supports no listener. */
        BLOCKING
    }

    private final HttpServletRequest request;
    private final ServletOutputStream body = new Body();
    private final Sinks.Empty<Void> failed = Sinks.empty();
    private final Sinks.One<Mono<?>> deadline = Sinks.one();
    private volatile boolean hasBrowserStream;
    private volatile @Nullable IOException failure;

    private volatile Output output = Output.UNCHANGED;
    private ByteArrayOutputStream pending = new ByteArrayOutputStream();
    private boolean needsFlush;
    private boolean isWaiting = true;
    private @Nullable Runnable heldRequest;

    NonBlockingResponse(HttpServletRequest request, HttpServletResponse response) {
        super(response);
        this.request = request;
    }

    /** Returns the events at the pace of the client. Their end waits for it too, as it would discard what is pending. */
    <T> Flux<T> pace(Flux<T> events) {
        return Flux.<Signal<T>>create(sink -> {
                    Pacer<Signal<T>> pacer = new Pacer<>(sink);
                    sink.onDispose(pacer);
                    events.materialize().subscribe(pacer);
                })
                .<T>dematerialize()
                .takeUntilOther(deadline.asMono().flatMap(time -> time.then().or(failed.asMono())))
                .contextWrite(Context.of(
                        StalledResponseCloser.Response.class, this, ConnectionIds.class, ConnectionIds.ofConnection()));
    }

    @Override
    public void onOpen(Mono<?> time) {
        hasBrowserStream = true;
        Sinks.EmitResult unused = deadline.tryEmitValue(time);
    }

    /** Lets the events flow, once MVC is ready to write them. */
    void start() {
        // The container may end the request without calling the listener, and MVC notices only with the next event.
        AsyncWebRequest async = WebAsyncUtils.getAsyncManager(request).getAsyncWebRequest();
        if (async != null) {
            async.addCompletionHandler(failed::tryEmitEmpty);
        }
        onWritePossible();
    }

    @Override
    public ServletOutputStream getOutputStream() {
        return body;
    }

    @Override
    public void flushBuffer() throws IOException {
        if (output == Output.UNCHANGED) {
            super.flushBuffer();
            return;
        }
        drain();
        IOException cause = failure;
        if (cause != null) {
            throw new AsyncRequestNotUsableException("The client has disconnected", cause);
        }
    }

    private synchronized void append(byte[] bytes, int offset, int length) throws IOException {
        pending.write(bytes, offset, length);
        if (output == Output.UNCHANGED) {
            output = Output.SWITCHING;
            isWaiting = true;
            // On another thread, because the container takes its own lock, and MVC holds one that its callbacks need.
            try {
                request.getAsyncContext().start(this::listen);
            } catch (IllegalStateException ended) {
                throw new AsyncRequestNotUsableException("The client has disconnected", ended);
            }
        }
    }

    private void listen() {
        Output available = Output.BLOCKING;
        try {
            ServletOutputStream stream = super.getOutputStream();
            if (stream.isReady()) {
                stream.setWriteListener(this);
                available = Output.NON_BLOCKING;
            }
        } catch (UnsupportedOperationException | IllegalStateException unsupported) {
            // The output keeps blocking.
        } catch (IOException error) {
            onError(error);
        }
        synchronized (this) {
            output = available;
        }
        onWritePossible();
    }

    @Override
    public void onWritePossible() {
        synchronized (this) {
            isWaiting = output == Output.SWITCHING;
        }
        drain();
    }

    @Override
    public void onError(Throwable error) {
        failure = error instanceof IOException io ? io : new IOException(error);
        Sinks.EmitResult unused = failed.tryEmitEmpty();
    }

    private void drain() {
        Runnable next = null;
        try {
            synchronized (this) {
                isWaiting = isWaiting || !write();
                if (!isWaiting) {
                    next = heldRequest;
                    heldRequest = null;
                }
            }
        } catch (IOException | IllegalStateException error) {
            onError(error);
        }
        if (next != null) {
            next.run();
        }
    }

    /** Returns whether the container has taken everything. Otherwise it calls {@link #onWritePossible} later. */
    private boolean write() throws IOException {
        while (output != Output.NON_BLOCKING || super.getOutputStream().isReady()) {
            if (pending.size() > 0) {
                ByteArrayOutputStream event = pending;
                pending = new ByteArrayOutputStream();
                needsFlush = true;
                if (!isCommitted()) { // no earlier, since filters may still be adding headers on the request's thread
                    setHeader("X-Accel-Buffering", "no");
                }
                event.writeTo(super.getOutputStream());
            } else if (needsFlush) {
                needsFlush = false;
                super.getOutputStream().flush();
            } else {
                return true;
            }
        }
        return false;
    }

    private void whenWritten(Runnable next) {
        synchronized (this) {
            if (isWaiting && hasBrowserStream) {
                heldRequest = next;
                return;
            }
        }
        next.run();
    }

    private final class Pacer<T> extends BaseSubscriber<T> {
        private final FluxSink<T> sink;

        Pacer(FluxSink<T> sink) {
            this.sink = sink;
        }

        @Override
        public Context currentContext() {
            return Context.of(sink.contextView());
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            sink.onRequest(count -> whenWritten(() -> request(count)));
        }

        @Override
        protected void hookOnNext(T signal) {
            sink.next(signal);
        }
    }

    private final class Body extends ServletOutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (hasBrowserStream) {
                append(bytes, offset, length);
            } else {
                getResponse().getOutputStream().write(bytes, offset, length);
            }
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void setWriteListener(WriteListener listener) {
            throw new UnsupportedOperationException("This stream has its own listener");
        }
    }
}
