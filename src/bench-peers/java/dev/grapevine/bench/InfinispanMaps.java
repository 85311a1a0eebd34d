package dev.grapevine.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.infinispan.Cache;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.configuration.global.GlobalConfigurationBuilder;
import org.infinispan.context.Flag;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;

/** Infinispan's replicated cache, with asynchronous replication, over the channel of {@link JGroupsFanout}. */
final class InfinispanMaps implements Maps {

    private final List<DefaultCacheManager> managers = new ArrayList<>();
    private final List<Cache<String, String>> caches = new ArrayList<>();

    InfinispanMaps(Placement placement) throws Exception {
        for (int member : placement.here().toArray()) {
            GlobalConfigurationBuilder global = GlobalConfigurationBuilder.defaultClusteredBuilder();
            global.transport().transport(new JGroupsTransport(JGroupsFanout.channel(placement, member)));
            global.jmx().disable();
            DefaultCacheManager manager = new DefaultCacheManager(global.build());
            managers.add(manager);
            caches.add(manager.createCache(
                    "load",
                    new ConfigurationBuilder()
                            .clustering()
                            .cacheMode(CacheMode.REPL_ASYNC)
                            .build()));
        }
        while (managers.get(0).getMembers().size() < placement.members()) {
            Thread.onSpinWait();
        }
    }

    @Override
    public void put(int member, List<Map.Entry<String, String>> entries) {
        Cache<String, String> cache = caches.get(member).getAdvancedCache().withFlags(Flag.IGNORE_RETURN_VALUES);
        CompletableFuture.allOf(entries.stream()
                        .map(entry -> cache.putAsync(entry.getKey(), entry.getValue()))
                        .toArray(CompletableFuture[]::new))
                .join();
    }

    @Override
    public String get(int member, String key) {
        return caches.get(member).get(key);
    }

    @Override
    public void close() {
        managers.forEach(DefaultCacheManager::stop);
    }
}
