package dev.grapevine.spring.stomp;

import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties of the cluster-wide STOMP broker.
 *
 * @param enabled Whether the simple STOMP broker and its user registry span all instances.
 * @param localPrefixes Prefixes of the destinations whose messages stay on the instance that sends them.
 */
@ConfigurationProperties("grapevine.stomp")
record GrapevineStompProperties(
        boolean enabled, @DefaultValue List<String> localPrefixes) {}
