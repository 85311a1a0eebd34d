/** Internal: maps and the other replicated data types, as views over the stores of the core. */
@NullMarked
package dev.grapevine.runtime.store;

import org.jspecify.annotations.NullMarked;
