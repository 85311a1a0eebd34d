/** Internal: the Actuator endpoint {@code grapevineconsole}. Its page is in {@code META-INF/grapevine/console}. */
@NullMarked
package dev.grapevine.spring.console;

import org.jspecify.annotations.NullMarked;
