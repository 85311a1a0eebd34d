/**
 * Internal except for {@link DisseminationSettings}: the settings of topics, whose protocol core is
 * {@code dev.grapevine.protocol.topics}.
 */
@NullMarked
package dev.grapevine.protocol.dissemination;

import org.jspecify.annotations.NullMarked;
