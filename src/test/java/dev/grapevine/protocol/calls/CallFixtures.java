package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.Map;

/** Members, commands and messages for the tests of {@link CallCore}. */
final class CallFixtures {

    static final CallName SERVICE = new CallName(false, "prices");
    static final CallName QUEUE = new CallName(true, "mails");
    static final long SECOND = 1_000_000_000L;
    static final int MAX_PAYLOAD = 2 << 20;

    private CallFixtures() {}

    static Member member(int number) {
        Origin origin = new Origin(new MemberId(0, number), 1);
        return new Member(origin, "member-" + number, new Address("127.0.0.1", number), "", Map.of());
    }

    static CallCommand request(long id, Bytes payload) {
        return new CallCommand.Request(id, SERVICE, 60 * SECOND, 0, null, null, payload);
    }

    static CallCommand stream(long id, int demand) {
        return new CallCommand.Request(id, SERVICE, 0, demand, null, null, Bytes.EMPTY);
    }

    static CallCommand job(long id) {
        return new CallCommand.Submit(
                id,
                QUEUE,
                null,
                new JobPolicy(3, SECOND, SECOND, 60 * SECOND, false),
                Bytes.EMPTY,
                0,
                0,
                JobPolicy.History.NONE);
    }

    /** Returns the message for a new request or job without a payload. */
    static Call call(long id, CallName name) {
        return new Call(id, name, 60 * SECOND, 0, name.isQueue() ? 1 : 0, Bytes.EMPTY);
    }

    static Reply reply(long id, Status status) {
        return new Reply(id, status, 0, Bytes.EMPTY);
    }
}
