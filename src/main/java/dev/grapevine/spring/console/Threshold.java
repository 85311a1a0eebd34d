package dev.grapevine.spring.console;

/**
 * The limits beyond which the console lists a problem and an alert fires. {@code StatusReader} and the page read them
 * from here. The rules in {@code docs/operations/alerts.yml} are a file that users copy, so {@code ThresholdTest} fails
 * unless each has the value of its constant. An alert also waits for some minutes; the console does not.
 */
enum Threshold {
    JOB_DUE_SECONDS(15 * 60),
    TASK_DUE_SECONDS(15 * 60),
    REPLICA_LAG_SECONDS(60),
    QUEUE_SHARE(0.75),
    STATE_SHARE(0.8),
    STATE_CRITICAL_SHARE(0.97),
    HEALTH_SCORE(3),
    STORAGE_QUEUED_BYTES(12 * 1024 * 1024),
    CERTIFICATE_DAYS(14),
    CERTIFICATE_CRITICAL_DAYS(3);

    final double value;

    Threshold(double value) {
        this.value = value;
    }
}
