package dev.grapevine.replicated;

/**
 * Signals that a write was rejected because it would take the replicated state beyond this member's budget, or beyond
 * what its heap can hold. Nothing was written. Removals, and writes that do not grow the state, are still
 * accepted.
 */
public final class StateFullException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the store, the size of the state and the budget
     */
    public StateFullException(String message) {
        super(message);
    }
}
