/** Eventually consistent replicated data types (CRDTs): maps, sets, flags, counters, registers and presence. */
@NullMarked
package dev.grapevine.replicated;

import org.jspecify.annotations.NullMarked;
