/**
 * Brokerless membership, messaging and replicated state for the instances of a service. Start with
 * {@link dev.grapevine.Grapevine}.
 */
@NullMarked
package dev.grapevine;

import org.jspecify.annotations.NullMarked;
