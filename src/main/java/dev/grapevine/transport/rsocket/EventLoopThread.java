package dev.grapevine.transport.rsocket;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.NonBlocking;

/** The single event loop thread of a transport, with a signal for its termination. */
final class EventLoopThread {

    private static final long SHUTDOWN_SECONDS = 5;

    /**
     * The longest time that the loop runs queued tasks before it polls sockets and timers again. With Netty's default
     * of one second, a member that publishes heavily would be unresponsive for that long.
     */
    private static final long TASKS_MILLIS = 10;

    private final Sinks.Empty<Void> gone = Sinks.empty();
    private final EventLoopGroup group;

    EventLoopThread(String name, boolean daemon) {
        ThreadFactory threads = task -> new LoopThread(task, name, daemon);
        group =
                new MultiThreadIoEventLoopGroup(
                        1, threads, TimeoutRoundingIoHandler.factory(NioIoHandler.newFactory())) {
                    @Override
                    protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... unused) {
                        return new SingleThreadIoEventLoop(
                                this,
                                executor,
                                handlers,
                                Integer.MAX_VALUE,
                                RejectedExecutionHandlers.reject(),
                                TASKS_MILLIS);
                    }
                };
    }

    EventLoopGroup group() {
        return group;
    }

    EventLoop loop() {
        return group.next();
    }

    /** Stops the loop. The result completes as the thread's last action. */
    Mono<Void> stop() {
        return Mono.defer(() -> {
            var unused = group.shutdownGracefully(0, SHUTDOWN_SECONDS, TimeUnit.SECONDS);
            return gone.asMono();
        });
    }

    /** Implements {@link NonBlocking}, so that Reactor and BlockHound reject blocking calls on it. */
    private final class LoopThread extends FastThreadLocalThread implements NonBlocking {

        LoopThread(Runnable task, String name, boolean daemon) {
            super(task, name);
            setDaemon(daemon);
        }

        @Override
        public void run() {
            try {
                super.run();
            } finally {
                gone.tryEmitEmpty();
            }
        }
    }
}
