/** Request/reply messaging. Start with {@link dev.grapevine.request.Service}. */
@NullMarked
package dev.grapevine.request;

import org.jspecify.annotations.NullMarked;
