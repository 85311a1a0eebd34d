package dev.grapevine.protocol.stores;

import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.List;

/** Splits a list of operations into frames. */
final class OperationChunker {

    private OperationChunker() {}

    /** Returns frames in the order of the operations, each with at most {@code chunkBytes} or a single operation. */
    static List<Operations> of(String store, List<Operation> operations, int chunkBytes) {
        List<Operations> chunks = new ArrayList<>();
        int first = 0;
        long bytes = 0;
        for (int i = 0; i < operations.size(); i++) {
            int size = operations.get(i).size();
            if (i > first && (bytes + size > chunkBytes || i - first == AntiEntropyFrame.MAX_ENTRIES)) {
                chunks.add(new Operations(store, List.copyOf(operations.subList(first, i))));
                first = i;
                bytes = 0;
            }
            bytes += size;
        }
        if (first < operations.size()) {
            chunks.add(new Operations(store, List.copyOf(operations.subList(first, operations.size()))));
        }
        return chunks;
    }
}
