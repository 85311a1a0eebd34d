/**
 * Spring Boot auto-configuration: a {@link dev.grapevine.Grapevine} bean configured by {@code grapevine.*} properties,
 * with lifecycle management, a health indicator, meters, an actuator endpoint and JSON codecs.
 */
@NullMarked
package dev.grapevine.spring;

import org.jspecify.annotations.NullMarked;
