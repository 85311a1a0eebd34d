package dev.grapevine.bench;

import java.util.List;
import java.util.Map;

/** One map of text, held whole by each member of a cluster in this process, by whatever carries it. */
interface Maps extends AutoCloseable {

    /**
     * Writes entries one by one, as fast as they are taken.
     *
     * @param member who writes, from 0
     * @param entries what is written, in this order
     */
    void put(int member, List<Map.Entry<String, String>> entries) throws Exception;

    /** What a member holds under a key, or null. */
    String get(int member, String key);

    @Override
    void close();
}
