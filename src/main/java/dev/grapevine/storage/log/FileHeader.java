package dev.grapevine.storage.log;

import dev.grapevine.membership.Origin;

/**
 * The first record of every file.
 *
 * @param writer the run of the member that created the file
 * @param previousLength how much of the previous generation's log was on disk by then
 */
record FileHeader(String cluster, Origin writer, long previousLength) {}
