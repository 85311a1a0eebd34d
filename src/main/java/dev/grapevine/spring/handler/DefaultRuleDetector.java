package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextStartedEvent;
import reactor.core.Disposable;
import reactor.core.Disposables;

/** Warns once when leases that default to {@code all()} have enough members for a majority that survives a crash. */
final class DefaultRuleDetector implements ApplicationListener<ContextStartedEvent> {

    private static final Logger log = LoggerFactory.getLogger(DefaultRuleDetector.class);

    private final Grapevine grapevine;
    private final Disposable.Swap subscription = Disposables.swap();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    DefaultRuleDetector(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    void watch() {
        subscription.update(grapevine
                .views()
                .filter(members -> members.size() >= 3)
                .next()
                .filter(members -> !hasWarned.getAndSet(true))
                .subscribe(members -> log.warn(
                        "Leases and scheduled tasks use the rule all() by default among {} instances, so each side of a"
                                + " partition runs them. Set grapevine.expected-members to need a majority, or"
                                + " grapevine.leases.rule=all if you accept that or normally run fewer than three",
                        members.size())));
    }

    /** A restarted context has a new node. */
    @Override
    public void onApplicationEvent(ContextStartedEvent event) {
        watch();
    }
}
