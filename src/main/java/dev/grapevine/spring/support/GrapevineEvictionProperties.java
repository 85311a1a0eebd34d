package dev.grapevine.spring.support;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties of the wait for evictions.
 *
 * @param evictionWait How long a change of a shared cache waits for the other instances to apply it. 0 turns the wait
 *     off.
 */
@NullMarked
@ConfigurationProperties("grapevine")
public record GrapevineEvictionProperties(
        @DefaultValue("250ms") Duration evictionWait) {}
