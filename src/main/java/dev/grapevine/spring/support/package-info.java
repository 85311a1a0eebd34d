/** Internal: utilities shared by the packages of the Spring integration. */
@NullMarked
package dev.grapevine.spring.support;

import org.jspecify.annotations.NullMarked;
