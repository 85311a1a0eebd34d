/**
 * Test support for applications. Annotate a test class with {@link dev.grapevine.test.GrapevineCluster} to run it
 * against a cluster, with or without Spring.
 */
@NullMarked
package dev.grapevine.test;

import org.jspecify.annotations.NullMarked;
