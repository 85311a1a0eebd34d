package dev.grapevine.samples.shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.cache.autoconfigure.CacheManagerCustomizer;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Bean;

/** One instance of the shop. Cache eviction, sessions and the bus are configured entirely in its properties. */
@SpringBootApplication
@ConfigurationPropertiesScan
@EnableCaching
public class ShopApplication {

    /** Starts the instance. */
    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    /** Enables the async mode that Caffeine needs to cache a {@code Mono}. */
    @Bean
    CacheManagerCustomizer<CaffeineCacheManager> reactiveCaches() {
        return caches -> caches.setAsyncCacheMode(true);
    }
}
