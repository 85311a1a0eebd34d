/** Internal: derives a node's health from the state of the other protocol cores. */
@NullMarked
package dev.grapevine.protocol.health;

import org.jspecify.annotations.NullMarked;
