/** Topics and maps as server-sent events that a browser can resume on any instance. See {@code docs/spring/browser-streams.md}. */
@NullMarked
package dev.grapevine.spring.web;

import org.jspecify.annotations.NullMarked;
