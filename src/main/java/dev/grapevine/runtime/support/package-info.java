/**
 * Internal: building blocks shared by the runtime packages, such as the subscription drain loop and the command queue.
 */
@NullMarked
package dev.grapevine.runtime.support;

import org.jspecify.annotations.NullMarked;
