package dev.grapevine.runtime.limit;

import dev.grapevine.limit.BucketStore;

/**
 * The buckets of one store.
 *
 * @param name the name of the store's service
 * @param isBuiltIn whether the operation is a {@link LimitAlgorithm}. It is quick and never throws, its replies have one
 *     length, and its state is a count or empty
 */
record BucketType(String name, BucketStore.Operation operation, boolean isBuiltIn) {}
