/**
 * Value types for the identity, status and health of cluster members. They do not depend on the rest of the library.
 */
@NullMarked
package dev.grapevine.membership;

import org.jspecify.annotations.NullMarked;
