/**
 * Internal: the integration that Spring's test framework discovers automatically. Tests use
 * {@link dev.grapevine.test.GrapevineCluster}.
 */
@NullMarked
package dev.grapevine.spring.test;

import org.jspecify.annotations.NullMarked;
