package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import dev.grapevine.request.RequestException;

/**
 * A job that was given up.
 *
 * @param queue the name of the queue
 * @param value the job
 * @param attempts the number of attempts; 0 if no worker received the job
 * @param error the failure of the last attempt, usually a {@link RequestException}, or why there was no attempt
 * @param headers the headers of the job; empty if it could not be enqueued
 * @param <T> the job type
 */
public record DeadLetter<T>(String queue, T value, int attempts, Throwable error, Headers headers) {}
