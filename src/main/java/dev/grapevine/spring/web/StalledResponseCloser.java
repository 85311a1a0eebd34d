package dev.grapevine.spring.web;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import reactor.core.scheduler.Scheduler;
import reactor.netty.NettyOutbound;

/** Closes a connection whose client does not read the end of its stream, which would hold up a graceful shutdown. */
final class StalledResponseCloser {

    private static final long GRACE_MILLIS = 2_000;

    private StalledResponseCloser() {}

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
