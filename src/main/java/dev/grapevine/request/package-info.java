/** Request/reply messaging. Start with {@link dev.grapevine.request.RequestService}. */
@NullMarked
package dev.grapevine.request;

import org.jspecify.annotations.NullMarked;
