package dev.grapevine.micrometer;

import dev.grapevine.observe.Destination;

/** What the contexts of Grapevine's observations have in common, for predicates, filters and conventions. */
public sealed interface MessagingContext permits PublishContext, ProcessContext {

    /** {@return the topic, service or queue} */
    Destination destination();

    /** {@return the destination's name if it is among the first ones of its kind, and otherwise {@code other}} */
    String destinationTag();

    /** {@return {@code publish}, {@code request}, {@code send}, {@code create} or {@code process}} */
    String operation();

    /** {@return {@code success}, {@code error} or {@code cancelled}, or {@code unknown} until the operation ends} */
    String outcome();
}
