package dev.grapevine.spring.stomp;

import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import java.security.Principal;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.simp.user.SimpSession;
import org.springframework.messaging.simp.user.SimpSubscription;
import org.springframework.messaging.simp.user.SimpSubscriptionMatcher;
import org.springframework.messaging.simp.user.SimpUser;
import org.springframework.messaging.simp.user.SimpUserRegistry;

/** A live view of the users of all instances. Record components are named after the methods that they implement. */
record ClusterUserRegistry(SessionDirectory directory) implements SimpUserRegistry {

    @Override
    public @Nullable SimpUser getUser(String name) {
        return directory.users().contains(name) ? new User(name, directory) : null;
    }

    @Override
    public Set<SimpUser> getUsers() {
        return directory.users().stream().map(name -> new User(name, directory)).collect(toSet());
    }

    @Override
    public int getUserCount() {
        return directory.users().size();
    }

    @Override
    public Set<SimpSubscription> findSubscriptions(SimpSubscriptionMatcher matcher) {
        return getUsers().stream()
                .flatMap(user -> user.getSessions().stream())
                .flatMap(session -> session.getSubscriptions().stream().filter(matcher::match))
                .collect(toSet());
    }

    private record User(String getName, SessionDirectory directory) implements SimpUser {
        @Override
        public @Nullable Principal getPrincipal() {
            SimpUser local = directory.local.getUser(getName);
            return local == null ? null : local.getPrincipal();
        }

        @Override
        public boolean hasSessions() {
            return directory.users().contains(getName);
        }

        @Override
        public @Nullable SimpSession getSession(@Nullable String id) {
            return id != null && directory.sessions(getName).containsKey(id) ? new Session(id, this) : null;
        }

        @Override
        public Set<SimpSession> getSessions() {
            Set<String> ids = directory.sessions(getName).keySet();
            return ids.stream().map(id -> new Session(id, this)).collect(toSet());
        }

        @Override
        public String toString() {
            return "name=" + getName + ", sessions="
                    + getSessions().stream().collect(toMap(SimpSession::getId, it -> it));
        }
    }

    private record Session(String getId, User getUser) implements SimpSession {
        @Override
        public Set<SimpSubscription> getSubscriptions() {
            return getUser.directory.destinations(getUser.getName, getId).entrySet().stream()
                    .map(each -> new Subscription(each.getKey(), each.getValue(), this))
                    .collect(toSet());
        }

        @Override
        public String toString() {
            return "id=" + getId + ", subscriptions="
                    + getSubscriptions().stream().collect(toMap(SimpSubscription::getId, it -> it));
        }
    }

    private record Subscription(String getId, String getDestination, Session getSession) implements SimpSubscription {
        @Override
        public String toString() {
            return "destination=" + getDestination;
        }
    }
}
