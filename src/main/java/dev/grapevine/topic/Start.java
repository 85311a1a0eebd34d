package dev.grapevine.topic;

/** The start position of a subscription. */
public enum Start {
    /** Starts with the messages that arrive after subscribing. */
    NOW,
    /**
     * Replays each publisher's retained messages, oldest first, and then continues with live messages, with no gap or
     * duplicate at the transition. See {@code docs/guide/topics.md#replay-retained-messages}.
     */
    RETAINED
}
