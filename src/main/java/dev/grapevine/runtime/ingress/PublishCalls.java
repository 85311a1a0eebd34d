package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Single messages whose calls wait for the same room. Those of a stream go on together, as many as a portion of
 * {@code publishAll} holds. Confined to the node's thread.
 */
final class PublishCalls extends AdmissionController.Waiting<PublishCall> {

    private final AdmissionController admission;
    private final Consumer<List<PublishCall>> publish;
    private final Consumer<List<PublishCall>> refuse;

    /**
     * Nobody waits yet.
     *
     * @param publish is given messages of one stream for which there is room
     * @param refuse is given those that wait when the node stops
     */
    PublishCalls(
            Priority priority,
            boolean isLarge,
            AdmissionController admission,
            Consumer<List<PublishCall>> publish,
            Consumer<List<PublishCall>> refuse) {
        super(priority, isLarge);
        this.admission = admission;
        this.publish = publish;
        this.refuse = refuse;
    }

    void add(PublishCall call) {
        call.turn(admission.turn());
        waiters.add(call);
    }

    /** A call was cancelled. */
    void remove(PublishCall call) {
        waiters.remove(call);
        admission.withdraw(call);
    }

    @Override
    PublishCalls sibling() {
        return new PublishCalls(priority, isLarge, admission, publish, refuse);
    }

    @Override
    void proceed(long credit) {
        publish.accept(run(waiters, credit));
    }

    /**
     * Takes and claims the first message and those of its flow that follow, past a bounded number of others: to look for them
     * must not take longer than to publish them.
     */
    static List<PublishCall> run(Set<PublishCall> waiting, long credit) {
        PublishCall first = waiting.iterator().next();
        long left = credit;
        List<PublishCall> run = new ArrayList<>();
        long bytes = 0;
        Iterator<PublishCall> calls = waiting.iterator();
        for (int looks = 0; calls.hasNext() && left > 0 && looks < PublishSession.PORTION_PAYLOADS; looks++) {
            PublishCall next = calls.next();
            Bytes payload = next.payload();
            if (!next.flow().equals(first.flow())) {
                continue;
            }
            if (next.isLarge() != first.isLarge()
                    || (!run.isEmpty() && bytes + payload.length() > PublishSession.PORTION_BYTES)) {
                break;
            }
            calls.remove();
            if (next.claim()) { // else it was cancelled or taken back
                run.add(next);
                bytes += payload.length();
                left -= Demand.cost(payload);
            }
        }
        return run;
    }

    @Override
    void close() {
        List<PublishCall> left = new ArrayList<>(waiters);
        waiters.clear();
        left.removeIf(call -> !call.claim());
        refuse.accept(left);
    }
}
