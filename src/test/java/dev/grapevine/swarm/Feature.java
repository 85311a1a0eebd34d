package dev.grapevine.swarm;

import java.util.List;

/** What the application of a {@link Plan} uses, and the settings that differ from the defaults. */
enum Feature {
    TOPICS,
    BACKPRESSURE,
    MAPS,
    TTL,
    REQUESTS,
    JOBS,
    LEASES,
    LARGE_PAYLOADS,
    EXPECTED_MEMBERS,
    ONE_SEED,
    ZONES,
    STORAGE,
    /** With {@link #STORAGE}. */
    SYNC_ALWAYS,
    /** With {@link #STORAGE}: the first member loads the state that many restarts have left. */
    OLD_CLUSTER,
    /** Partial-view mode begins at six members. */
    LOW_MAX_PEERS,
    /** Members keep their ids when they restart. */
    STABLE_IDS,
    /** The wall clocks differ by up to 4 s. */
    CLOCK_SKEW,
    /** One host's wall clock is fast or slow by one of {@link Clocks#ERRORS} throughout. */
    WRONG_CLOCK,
    /** With {@link #TOPICS}: subscribers have buffers of a few messages, which bursts exceed. One of them is too slow. */
    SMALL_BUFFERS,
    LATEST_READS,
    HIBERNATE_CACHE,
    RATE_LIMITS,
    CONFIRMED_WRITES,
    CAUSAL_TOPICS,
    BROWSER_STREAMS,
    SESSIONS,
    SPRING_CACHES,
    /** The log of recent operations is too short for most repairs, as it is after many writes. */
    SHORT_LOG,
    ATOMIC_MAPS,
    /** Instances call more often, and until the moment that they stop. */
    BUSY,
    /** The seeds are the running instances, and those that have just ended. Otherwise they are the first hosts. */
    CHANGING_SEEDS,
    /** With {@link #LEASES}: their rule is {@code all()}. */
    LEASES_OF_ALL;

    /** The features that have a workload. Append new ones, so that the seeds of CI keep their plans. */
    static final List<Feature> WORKLOADS = List.of(
            TOPICS,
            BACKPRESSURE,
            MAPS,
            TTL,
            REQUESTS,
            JOBS,
            LEASES,
            LATEST_READS,
            HIBERNATE_CACHE,
            RATE_LIMITS,
            CONFIRMED_WRITES,
            CAUSAL_TOPICS,
            BROWSER_STREAMS,
            SESSIONS,
            SPRING_CACHES,
            ATOMIC_MAPS);
}
