/**
 * Deterministic simulation of a cluster on one thread in virtual time: the production pipelines over a seeded network
 * with fault injection, and invariant checkers. It serves both this library's tests and those of applications.
 *
 * <p>Start with {@link dev.grapevine.simulation.SimulatedCluster}. The same seed yields the same run, step by step, in
 * every process and on every JDK.
 */
@NullMarked
package dev.grapevine.simulation;

import org.jspecify.annotations.NullMarked;
