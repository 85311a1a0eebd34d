package dev.grapevine.protocol.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallSegment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReliableChannelTest {

    private final ReliableChannel channel = new ReliableChannel(1, 1 << 20, 0);
    private final List<Long> delivered = new ArrayList<>();

    private void receive(long sequence, int bytes) {
        CallSegment segment =
                new CallSegment(2, 1, sequence, 0, List.of(new CallMessage.Part(Bytes.wrap(new byte[bytes]))));
        if (channel.accept(segment, 0, answer -> {})) {
            for (CallSegment next = segment; next != null; next = channel.acceptEarly()) {
                delivered.add(next.sequence());
            }
        }
    }

    @Test
    void reorderedSegmentsAreDeliveredOnceAndInOrderWithoutARetransmission() {
        LongStream.of(3, 2, 3, 5, 1, 2, 4, 5).forEach(sequence -> receive(sequence, 10));

        assertThat(delivered).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void atMost64EarlySegmentsAreKept() {
        LongStream.rangeClosed(2, 1_000).forEach(sequence -> receive(sequence, 10));
        receive(1, 10);

        assertThat(delivered).hasSize(65);
    }

    @Test
    void earlySegmentsTakeAtMost128KibAndFreeThemWhenDelivered() {
        LongStream.of(2, 3, 4, 1).forEach(sequence -> receive(sequence, 48 << 10));
        assertThat(delivered).containsExactly(1L, 2L, 3L);

        LongStream.of(5, 6, 4).forEach(sequence -> receive(sequence, 48 << 10));
        assertThat(delivered).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    }
}
