/** Metadata of messages, requests and jobs. Start with {@link dev.grapevine.header.Headers}. */
@NullMarked
package dev.grapevine.header;

import org.jspecify.annotations.NullMarked;
