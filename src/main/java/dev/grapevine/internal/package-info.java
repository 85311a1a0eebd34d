/** Internal: small helpers without dependencies, for use in every layer. */
@NullMarked
package dev.grapevine.internal;

import org.jspecify.annotations.NullMarked;
