/** Internal: utilities shared by the packages of the Spring integration. */
@NullMarked
package dev.grapevine.spring.support;

import org.jspecify.annotations.NullMarked;

// The classes that follow transactions:
// - TransactionBuffer holds a transaction's evictions, events and jobs, and rolls them back to a savepoint.
// - BufferSynchronizations and R2dbcSavepoints tie the buffer to Spring's blocking and reactive transactions.
