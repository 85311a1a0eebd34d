package dev.grapevine.replicated;

import dev.grapevine.membership.Origin;

/**
 * An addition or removal of an element of a replicated set.
 *
 * <p>A subscription starts with one change per existing element.
 *
 * @param element the element
 * @param isRemoval whether the element was removed
 * @param writer the member that added or removed the element
 * @param <E> type of the elements
 */
public record SetChange<E>(E element, boolean isRemoval, Origin writer) {}
