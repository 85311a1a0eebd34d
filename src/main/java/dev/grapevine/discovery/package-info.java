/** Seed discovery: the contact points through which a node joins its cluster. */
@NullMarked
package dev.grapevine.discovery;

import org.jspecify.annotations.NullMarked;
