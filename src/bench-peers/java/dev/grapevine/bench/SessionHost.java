package dev.grapevine.bench;

import dev.grapevine.spring.session.LoginApplication;
import java.lang.management.ManagementFactory;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;
import reactor.core.publisher.Flux;

/** One WebFlux instance of {@link SessionPeersBenchmark}. Both stores are on its class path, and the property decides. */
@NullMarked
final class SessionHost {

    private SessionHost() {}

    /** Takes whether to use Grapevine, the ports of the members, this member's index, and the port of Redis. */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        boolean isGrapevine = Boolean.parseBoolean(args[0]);
        int index = Integer.parseInt(args[2]);
        Placement placement = Placement.of(args[1], index, index);
        ApplicationContext context = new SpringApplicationBuilder(LoginApplication.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "logging.level.root=warn",
                        "server.address=" + Placement.HOST,
                        "server.port=0",
                        "spring.data.redis.host=" + Placement.HOST,
                        "spring.data.redis.port=" + args[3],
                        isGrapevine ? "grapevine.sessions.enabled=true" : "grapevine.enabled=false",
                        "grapevine.cluster=sessions",
                        "grapevine.bind=" + placement.address(index),
                        "grapevine.seeds=" + placement.address(0))
                .run();
        String repository =
                context.getBean(ReactiveSessionRepository.class).getClass().getName();
        if (repository.contains("Redis") == isGrapevine) {
            throw new IllegalStateException("The wrong repository is in use: " + repository);
        }
        Host.serve(command -> switch (command[0]) {
            case "port" -> context.getEnvironment().getRequiredProperty("local.server.port");
            case "fill" -> fill(context, Integer.parseInt(command[1]));
            case "heap" -> heap();
            default -> throw new IllegalArgumentException(command[0]);
        });
    }

    /** Copies a real login, with its CSRF token, for so many other principals. */
    @SuppressWarnings("unchecked")
    private static String fill(ApplicationContext context, int logins) {
        ReactiveSessionRepository<Session> repository = context.getBean(ReactiveSessionRepository.class);
        ReactiveFindByIndexNameSessionRepository<Session> index =
                context.getBean(ReactiveFindByIndexNameSessionRepository.class);
        Session real = index.findByPrincipalName("ann").block().values().stream()
                .filter(session -> session.getAttribute("filler") == null)
                .max(Comparator.comparing(session -> session.getAttributeNames().size()))
                .orElseThrow();
        Flux.range(0, logins)
                .flatMap(
                        user -> repository.createSession().flatMap(session -> {
                            real.getAttributeNames()
                                    .forEach(name -> session.setAttribute(name, real.getAttribute(name)));
                            session.setAttribute(
                                    FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "user-" + user);
                            return repository.save(session);
                        }),
                        32)
                .blockLast();
        return "filled";
    }

    private static String heap() {
        System.gc();
        return Long.toString(
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
}
