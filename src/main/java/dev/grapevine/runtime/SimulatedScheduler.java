package dev.grapevine.runtime;

import reactor.core.scheduler.Scheduler;

/**
 * A scheduler whose tasks run only while a caller advances virtual time, so that blocking for one never ends.
 *
 * @hidden
 */
public interface SimulatedScheduler extends Scheduler {}
