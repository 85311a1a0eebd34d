/** Internal: Hibernate's second-level cache, on its SPI alone. See {@code docs/spring/hibernate.md}. */
@NullMarked
package dev.grapevine.spring.hibernate;

import org.jspecify.annotations.NullMarked;
