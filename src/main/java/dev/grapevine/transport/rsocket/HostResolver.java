package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Address;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Schedulers;

/**
 * Resolves host names with the JDK's resolver, which honours the hosts file, search domains and other system settings.
 *
 * <p>Lookups block, so they run off the event loop, on at most {@value #THREADS} daemon threads that exit when idle. At
 * most {@value #MAX_WAITING} lookups are queued, and further ones fail. This class does not cache; the JDK caches
 * results for {@code networkaddress.cache.ttl}, which is 30 s by default.
 */
final class HostResolver {

    private static final int THREADS = 2;
    private static final int MAX_WAITING = 256;
    private static final long IDLE_SECONDS = 5;

    /** The JNDI provider URL for the system's DNS servers. */
    private static final String SYSTEM_DNS = "dns:";

    private static final Path RESOLV_CONF = Path.of("/etc/resolv.conf");

    private final EventLoop loop;
    private final String dns;
    private final ThreadPoolExecutor threads;
    private final FreshLookup fresh = new FreshLookup(host -> List.of(InetAddress.getAllByName(host)));

    HostResolver(EventLoop loop, String name) {
        this(loop, name, SYSTEM_DNS);
    }

    /** Creates a resolver that sends SRV queries to the given server, {@code dns://host:port}. */
    HostResolver(EventLoop loop, String name, String dns) {
        this.loop = loop;
        this.dns = dns;
        this.threads = new ThreadPoolExecutor(
                THREADS, THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING), task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Resolves the addresses of a host.
     *
     * @param host a host name or literal address
     * @return at least one address, emitted on the event loop, or an {@link UnknownHostException}
     */
    Mono<List<InetAddress>> resolve(String host) {
        byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
        boolean scoped = host.indexOf('%') >= 0; // the bytes omit the scope's interface, which the JDK looks up
        if (literal != null && !scoped) {
            return Mono.fromCallable(() -> List.of(InetAddress.getByAddress(host, literal)));
        }
        return onThreads(host, () -> List.of(InetAddress.getAllByName(host)));
    }

    /** Like {@link #resolve}, but empty if the JDK may have cached the result for longer than {@code maxAge}. */
    Mono<List<InetAddress>> resolveFresh(String host, Duration maxAge) {
        return NetUtil.createByteArrayFromIpAddressString(host) != null
                ? resolve(host)
                : onThreads(host, () -> fresh.lookUp(host, maxAge)).filter(found -> !found.isEmpty());
    }

    /** Asks the name servers whether a name does not exist. Empty if this runtime cannot query them. */
    Mono<Boolean> isUnknown(String host) {
        if (System.getProperty("jdk.net.hosts.file") != null) {
            return Mono.just(true);
        }
        return onThreads(host, () -> new DnsClient(dns).deniesHost(host, DnsClient.searchDomains(RESOLV_CONF)))
                .onErrorComplete(error -> !(error instanceof UnknownHostException));
    }

    /** Tests whether a name leads only to this machine and is its host name, with or without a domain. */
    Mono<Boolean> isOwnHostName(String name) {
        return onThreads(name, () -> {
            // The addresses come first, because the lookup of the local host takes seconds on some systems.
            for (InetAddress address : InetAddress.getAllByName(name)) {
                if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
                    return false;
                }
            }
            return firstLabel(name)
                    .equalsIgnoreCase(firstLabel(InetAddress.getLocalHost().getHostName()));
        });
    }

    private static String firstLabel(String name) {
        return name.split("\\.", 2)[0];
    }

    /**
     * Resolves the SRV records of a service.
     *
     * @param service the fully qualified service name
     * @return the addresses in the records (at least one), emitted on the event loop, or an error
     */
    Mono<List<Address>> services(String service) {
        return onThreads(service, () -> SrvResolver.lookUp(service, dns));
    }

    /**
     * Runs a blocking task on the resolver's threads.
     *
     * @param name the subject of the task, for error messages
     * @return the result or error, emitted on the event loop
     */
    <T> Mono<T> onThreads(String name, Callable<T> lookup) {
        return Mono.create(sink -> {
            try {
                threads.execute(() -> lookUp(lookup, sink));
            } catch (RejectedExecutionException e) {
                sink.error(new UnknownHostException("Cannot resolve " + name + ": too many lookups are pending"));
            }
        });
    }

    /**
     * Resolves an address to bind to.
     *
     * @param host a host name or literal address
     * @return the address, emitted on a resolver thread because binding may block: the JDK reads a file when it creates
     *     the first server socket of a process
     */
    Mono<InetAddress> resolveToBind(String host) {
        return Mono.fromCallable(() -> InetAddress.getByName(host)).subscribeOn(Schedulers.fromExecutor(threads));
    }

    private <T> void lookUp(Callable<T> lookup, MonoSink<T> sink) {
        Runnable answer;
        try {
            T found = lookup.call();
            answer = () -> sink.success(found);
        } catch (Throwable e) { // the subscriber must be signalled whatever is thrown
            answer = () -> sink.error(e);
        }
        try {
            loop.execute(answer);
        } catch (RejectedExecutionException e) {
            // The transport was disposed during the lookup, so the result is not needed.
            sink.success();
        }
    }

    /** Stops the threads. A thread that is blocked in a system lookup exits when the lookup returns. */
    void dispose() {
        // Not on the event loop, which would contend for locks with the exiting threads.
        threads.getThreadFactory().newThread(threads::shutdownNow).start();
    }
}
