package dev.grapevine.internal;

import org.jspecify.annotations.NullMarked;

/** A way in which a node treats a topic, store or service differently. {@link InternalNames} assigns the traits. */
@NullMarked
public enum Trait {

    /** Its use is not the application's: it is not traced or reported, and has its own rules for the initial sync. */
    INTERNAL,

    /** No pattern matches the topic, because its messages have a format of the library's. */
    HIDDEN_FROM_PATTERNS,

    /** The topic's messages go directly to each member, because a slow relay would hold up a waiting publisher. */
    BYPASSES_ZONE_RELAYS,

    /** The topic reports possible tail loss even for a publisher that was lost between its leave and its stop. */
    REPORTS_INTERRUPTED_SHUTDOWN,

    /** The cluster depends on the store, which is therefore not listed, dropped or refused a write. */
    ESSENTIAL,

    /** Its calls request no sync, and a member that syncs every write answers them from memory once its disk has failed. */
    CONFIRMS_WITHOUT_DISK,

    /** The store holds nothing that the application wrote, so what a leave cannot hand over is not reported as lost. */
    BOOKKEEPING;

    public boolean appliesToTopic(String topic) {
        return InternalNames.traitsOfTopic(topic).contains(this);
    }

    /** Takes the name without the prefix of the store's type. */
    public boolean appliesToStore(String store) {
        return InternalNames.traitsOfStore(store).contains(this);
    }

    /** Services share the reserved names of stores. */
    public boolean appliesToService(String service) {
        return appliesToStore(service);
    }
}
