package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.shared.Events;
import dev.grapevine.shared.Events.Booked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** When an event is sent that is published in a transaction, and which listeners are called elsewhere. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("real-time")
class SharedEventTransactionsTest {

    private final Applications applications = new Applications(App.class);
    private ConfigurableApplicationContext here;
    private Seen there;

    @BeforeAll
    void start() {
        ConfigurableApplicationContext[] two = applications.startAll("here", "there");
        here = two[0];
        there = two[1].getBean(Seen.class);
    }

    @AfterAll
    void stop() {
        applications.close();
    }

    @Test
    void anEventGoesWhenItsTransactionIsCommittedAndNotWhenItIsRolledBack() {
        TransactionTemplate transaction = new TransactionTemplate(new NoDatabase());
        int before = there.count();

        transaction.executeWithoutResult(status -> {
            here.publishEvent(new Booked("committed"));
            new TransactionTemplate(new NoDatabase(), notSupported())
                    .executeWithoutResult(outside -> here.publishEvent(new Booked("outside, sooner")));
        });
        transaction.executeWithoutResult(status -> {
            here.publishEvent(new Booked("rolled back"));
            status.setRollbackOnly();
        });
        here.publishEvent(new Booked("without"));

        assertThat(there.first(before + 6))
                .endsWith(
                        new Booked("outside, sooner"),
                        "after commit: outside, sooner",
                        new Booked("committed"),
                        "after commit: committed",
                        new Booked("without"),
                        "after commit: without");
    }

    private static TransactionDefinition notSupported() {
        return new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
    }

    @Test
    void ofAReactiveTransactionSpringsOwnPublisherTells() {
        TransactionalOperator transaction = TransactionalOperator.create(new NoReactiveDatabase());
        TransactionalEventPublisher publisher = new TransactionalEventPublisher(here);
        int before = there.count();

        transaction
                .execute(status -> publisher
                        .publishEvent(new Booked("committed"))
                        .then(Mono.fromRunnable(() -> here.publishEvent(new Booked("not known, sooner")))))
                .then()
                .block(Applications.SOON);
        transaction
                .execute(status ->
                        publisher.publishEvent(new Booked("rolled back")).doOnSuccess(done -> status.setRollbackOnly()))
                .then()
                .block(Applications.SOON);
        here.publishEvent(new Booked("without"));

        assertThat(there.first(before + 6))
                .endsWith(
                        new Booked("not known, sooner"),
                        "after commit: not known, sooner",
                        new Booked("committed"),
                        "after commit: committed",
                        new Booked("without"),
                        "after commit: without");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @AutoConfigurationPackage(basePackageClasses = Events.class)
    @Import({Seen.class, TransactionalEventListenerFactory.class})
    static class App {

        private final Seen seen;

        App(Seen seen) {
            this.seen = seen;
        }

        @EventListener
        void on(RemoteEvent<Booked> event) {
            seen.add(event.getPayload());
        }

        @TransactionalEventListener
        void afterCommit(Booked event) {
            seen.add("after commit: " + event.what());
        }

        @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
        void afterRollback(Booked event) {
            seen.add("after rollback: " + event.what());
        }
    }

    private static final class NoDatabase extends AbstractPlatformTransactionManager {

        @Override
        protected Object doGetTransaction() {
            return new Object();
        }

        @Override
        protected boolean isExistingTransaction(Object transaction) {
            return org.springframework.transaction.support.TransactionSynchronizationManager
                    .isActualTransactionActive();
        }

        @Override
        protected Object doSuspend(Object transaction) {
            return transaction;
        }

        @Override
        protected void doResume(Object transaction, Object suspended) {}

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {}

        @Override
        protected void doCommit(DefaultTransactionStatus status) {}

        @Override
        protected void doRollback(DefaultTransactionStatus status) {}
    }

    private static final class NoReactiveDatabase extends AbstractReactiveTransactionManager {

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager transactions) {
            return new Object();
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager transactions, Object transaction, TransactionDefinition definition) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(
                TransactionSynchronizationManager transactions, GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(
                TransactionSynchronizationManager transactions, GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }
}
