/**
 * Cluster-wide eviction for the Spring caches listed in {@code grapevine.caches}.
 *
 * <p><b>Cache managers.</b> Annotations and direct calls work with any {@code CacheManager} bean, including lazy,
 * scoped and composite ones. Direct calls stay local if the manager is not a bean, has a final class, or is in a child
 * context without auto-configuration. Direct calls on a {@code Cache} bean are shared only if it is a
 * {@code CaffeineCache}. An eviction applies to every local cache of its name. A name without a cache is logged and
 * counted as {@code missing}.
 *
 * <p><b>Keys.</b> A record key clears the whole cache on other instances if its constructor alters the components, or
 * declares a collection by a class such as {@code EnumSet}. An instance decodes only the record and enum types that its
 * own keys have had. For another type it has nothing to evict; if it cannot list its keys, as with JCache, it clears
 * the cache.
 *
 * <p><b>Direct puts.</b> {@code Cache.put} evicts its key elsewhere, whatever the value, unless it answers a miss or
 * precedes the first {@code ReadinessState.ACCEPTING_TRAFFIC}. A context without {@code SpringApplication} is ready once
 * it is refreshed. One put answers each miss, within a minute; one thread's repeated misses need only its one put. After
 * the first put, the misses of overlapping loads lapse within 2 s, or later for a key that has proved slower. A write that
 * may have raced with such a load evicts the key here too.
 *
 * <p><b>Loads in flight.</b> A load that began before an eviction is not cached.
 *
 * <ul>
 *   <li>A blocking {@code sync} load runs outside the cache's lock. The cache's statistics omit its duration, and a
 *       cache other than {@code CaffeineCache} may count the miss twice.
 *   <li>A native loader, such as Caffeine's {@code CacheLoader}, holds that lock and can delay evictions. An
 *       {@code invalidate} on the native cache reaches neither other instances nor a load in flight.
 *   <li>A {@code put} after {@code get(key)} is dropped if the key was evicted after the miss. Overlapping puts of one
 *       key are dropped for 2 s, and a slower put may pass. {@code get(key, loader)} and {@code retrieve} are exact.
 * </ul>
 *
 * <p><b>Transactions.</b> Any call in a blocking transaction evicts after the commit. In a reactive transaction, so
 * does an annotated method that returns a {@code Mono} or {@code Flux}.
 *
 * <ul>
 *   <li>A {@code void} method or a direct call cannot see its reactive transaction. It evicts immediately, and again
 *       when each open reactive transaction commits.
 *   <li>An annotated method that suspends its caller's transaction evicts when it ends, or after its own commit.
 *   <li>With {@code beforeInvocation}, the eviction is sent when the method ends, or after the commit. A reactive
 *       method also sends it when it is called.
 * </ul>
 *
 * <p><b>Order with events.</b> A shared event follows the publisher's earlier evictions, and all evictions of its
 * transaction. If they have not arrived within a second, the receiver clears the caches concerned. An event that is
 * published during an evicting method waits for the end of that method, for at most a second. The order does not cover:
 *
 * <ul>
 *   <li>a plain {@code publishEvent} inside the evicting method's {@code Mono}, {@code Flux} or future;
 *   <li>a {@code Flux} that its caller cancels, if the transaction encloses the cache advice;
 *   <li>a read just as a load completes, which may share the result of that load;
 *   <li>the evictions of a third instance.
 * </ul>
 *
 * <p><b>Rollbacks and failures.</b> In a transaction, the writer's own cache changes immediately. All instances evict
 * after a rollback too, because the write may have been made outside the transaction. A transaction-aware cache manager
 * changes nothing before the commit or after a rollback. Spring evicts nothing for a method that fails or is cancelled,
 * unless it sets {@code beforeInvocation}.
 *
 * <p><b>Missed evictions.</b> An instance clears its cache after a gap, when a member dies, when the next member joins
 * after that, and when it first connects to another member. While a deploy renames a key's record or enum, the two
 * versions do not evict each other's entries. {@code CacheManager.resetCaches} clears all shared caches on all
 * instances.
 *
 * <p><b>Waiting.</b> An instance that misses {@code grapevine.eviction-wait} delays no further change of that cache
 * until it answers in time again. It may serve old values meanwhile, as may an instance that is leaving. Nothing waits
 * on a simulated node. A servlet that closes its output stream must evict before it obtains that stream.
 */
@NullMarked
package dev.grapevine.spring.cache;

import org.jspecify.annotations.NullMarked;

// The main internal classes:
// - CachingCall holds the end of an annotated method until the peers have confirmed its evictions.
// - EvictionWaiter holds the HTTP response instead if the caller cannot wait.
// - SyncLoads runs sync loads outside the cache's lock, so that they delay no eviction.
