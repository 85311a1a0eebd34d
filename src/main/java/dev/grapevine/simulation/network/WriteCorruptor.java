package dev.grapevine.simulation.network;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** Injects divergence by altering the value of the next write that is sent to selected members. */
public final class WriteCorruptor {

    private final TreeSet<Integer> members = new TreeSet<>();

    public void next(int member) {
        members.add(member);
    }

    /** Returns the frames that a member receives in place of the given ones. */
    List<Frame> given(int member, List<Frame> frames) {
        if (!members.contains(member)) {
            return frames;
        }
        List<Frame> given = new ArrayList<>(frames.size());
        for (Frame frame : frames) {
            given.add(frame instanceof Operations operations ? altered(member, operations) : frame);
        }
        return given;
    }

    private Operations altered(int member, Operations frame) {
        List<Operation> operations = new ArrayList<>(frame.operations());
        for (int i = 0; i < operations.size(); i++) {
            Operation operation = operations.get(i);
            Bytes value = operation.value();
            if (value != null && members.remove(member)) {
                Bytes other = Bytes.utf8(value.utf8() + " altered");
                operations.set(
                        i,
                        new Operation(
                                operation.dot(), operation.stamp(), operation.key(), other, operation.superseded()));
            }
        }
        return new Operations(frame.store(), operations, frame.sequence());
    }
}
