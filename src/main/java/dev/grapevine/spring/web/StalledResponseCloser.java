package dev.grapevine.spring.web;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.netty.NettyOutbound;
import reactor.util.context.ContextView;

/** Closes a connection whose client does not read the end of its stream, which would hold up a graceful shutdown. */
final class StalledResponseCloser {

    /** A response that closes itself. Its streams find it in the Reactor context. */
    interface Response {
        /** Reports that a stream has opened, and that the response must end when {@code deadline} completes. */
        void onOpen(Mono<?> deadline);
    }

    private static final long GRACE_MILLIS = 2_000;

    private StalledResponseCloser() {}

    /** Tells the context's {@link Response}, if there is one, to end soon after its streams have ended. */
    static void closeAfter(Mono<?> ended, ContextView context, Scheduler timer) {
        context.<Response>getOrEmpty(Response.class)
                .ifPresent(response -> response.onOpen(ended.then(Mono.delay(Duration.ofMillis(GRACE_MILLIS), timer))
                        .onErrorComplete(RejectedExecutionException.class)));
    }

    /** Closes the connection unless the response ends soon. It has no effect on servers other than Reactor Netty. */
    static void closeSoon(ServerHttpResponse response, Scheduler timer) {
        try {
            Object server = ServerHttpResponseDecorator.getNativeResponse(response);
            if (server instanceof NettyOutbound outbound) {
                timer.schedule(
                        () -> outbound.withConnection(request -> {
                            if (!request.isDisposed()) {
                                var unused = request.channel().close();
                            }
                        }),
                        GRACE_MILLIS,
                        TimeUnit.MILLISECONDS);
            }
        } catch (IllegalArgumentException | IllegalStateException | RejectedExecutionException nothingToClose) {
            // The response is a mock, or the application has stopped.
        }
    }
}
