package dev.grapevine.vertx;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The consumers of each address in the cluster. Keeps Vert.x's cache of them up to date. Thread-safe. */
final class ConsumerTable {

    static final int MAX_CONSUMERS = 262_144;
    static final int MAX_ADDRESS_LENGTH = 1024;

    private final Presence<String, ConsumerCount> counts;
    private final Supplier<MemberId> self;

    private final Map<String, Set<RegistrationInfo>> clustered = new HashMap<>();
    private final Map<String, Set<RegistrationInfo>> localOnly = new HashMap<>();
    /** What Vert.x has cached. An update restarts its round robin, so an unchanged list is not reported. */
    private final Map<String, List<RegistrationInfo>> reported = new HashMap<>();

    private RegistrationListener listener = new RegistrationListener() {};
    private int size;

    ConsumerTable(Presence<String, ConsumerCount> counts, Supplier<MemberId> self) {
        this.counts = counts;
        this.self = self;
    }

    synchronized void listener(RegistrationListener listener) {
        this.listener = listener;
    }

    synchronized void add(String address, RegistrationInfo registration) {
        if (!registration.localOnly() && !isShareable(address)) {
            throw new IllegalArgumentException("A clustered address must be valid Unicode of at most "
                    + MAX_ADDRESS_LENGTH + " characters, but had " + address.length());
        }
        if (size == MAX_CONSUMERS) {
            throw new IllegalStateException("Cannot register a consumer of '" + address + "': this node has reached"
                    + " the limit of " + MAX_CONSUMERS + ". Unregister consumers that are no longer needed");
        }
        Set<RegistrationInfo> own = tableOf(registration).computeIfAbsent(address, unused -> new LinkedHashSet<>());
        size += own.add(registration) ? 1 : 0;
        if (registration.localOnly() || own.size() == 1) { // further ones are reported in batches, when shared
            refresh(address);
        }
    }

    /** Returns whether the consumer was registered. */
    synchronized boolean remove(String address, RegistrationInfo registration) {
        Set<RegistrationInfo> own = tableOf(registration).get(address);
        if (own == null || !own.remove(registration)) {
            return false;
        }
        size--;
        if (own.isEmpty()) {
            tableOf(registration).remove(address);
        }
        if (registration.localOnly() || own.isEmpty()) {
            refresh(address);
        }
        return true;
    }

    /** Removes this node's consumers, and returns the addresses of the clustered ones. */
    synchronized List<String> clear() {
        List<String> addresses = List.copyOf(clustered.keySet());
        clustered.clear();
        localOnly.clear();
        size = 0;
        return addresses;
    }

    /** Returns the number of this node's clustered consumers of an address. */
    synchronized int ownCount(String address) {
        return clustered.getOrDefault(address, Set.of()).size();
    }

    synchronized List<RegistrationInfo> get(String address) {
        List<RegistrationInfo> current = read(address);
        if (!current.isEmpty()) {
            reported.putIfAbsent(address, current);
        }
        return current;
    }

    /** Reports an address to the listener if it has changed. The lock keeps an older list from overtaking a newer one. */
    synchronized void refresh(String address) {
        if (!listener.wantsUpdatesFor(address)) {
            reported.remove(address);
            return;
        }
        List<RegistrationInfo> current = read(address);
        List<RegistrationInfo> previous = current.isEmpty() ? reported.remove(address) : reported.put(address, current);
        if (!current.equals(previous == null ? List.of() : previous)) {
            listener.registrationsUpdated(new RegistrationUpdateEvent(address, current));
        }
    }

    private List<RegistrationInfo> read(String address) {
        List<RegistrationInfo> all = new ArrayList<>(clustered.getOrDefault(address, Set.of()));
        all.addAll(localOnly.getOrDefault(address, Set.of()));
        if (isShareable(address)) {
            for (Present<String, ConsumerCount> entry : counts.get(address)) {
                if (!entry.at().equals(self.get())) {
                    String nodeId =
                            Registry.nodeId(new Origin(entry.at(), entry.value().epoch()));
                    for (int i = 0; i < entry.value().count(); i++) {
                        all.add(new RegistrationInfo(nodeId, i, false));
                    }
                }
            }
        }
        return List.copyOf(all);
    }

    private Map<String, Set<RegistrationInfo>> tableOf(RegistrationInfo registration) {
        return registration.localOnly() ? localOnly : clustered;
    }

    private static boolean isShareable(String address) {
        return address.length() <= MAX_ADDRESS_LENGTH
                && address.codePoints().noneMatch(point -> Character.getType(point) == Character.SURROGATE);
    }
}
