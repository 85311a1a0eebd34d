package dev.grapevine.bench;

import dev.grapevine.AnyRelease;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.request.RequestService;
import reactor.core.publisher.Mono;

/** A Grapevine service with default settings. */
final class GrapevineRequests implements Requests {

    private final RequestService<Bytes, Bytes> service;

    GrapevineRequests(Placement placement, Tally tally) {
        service = AnyRelease.service(join(placement), "load", Codecs.bytes());
        if (!placement.publishesHere()) {
            service.serve(request -> {
                        tally.add(Numbered.number(request.value()));
                        return Mono.just(request.value());
                    })
                    .block(Fanout.PATIENCE);
        }
    }

    static GrapevineBuilder builder(Placement placement) {
        return Grapevine.builder("bench")
                .bind(placement.address(placement.first()))
                .seeds(placement.address(0));
    }

    static Grapevine join(Placement placement) {
        return join(builder(placement), placement);
    }

    /** Starts the node of this process, and waits until it knows all members. */
    static Grapevine join(GrapevineBuilder builder, Placement placement) {
        Grapevine node = builder.build();
        node.start().block(Fanout.PATIENCE);
        node.views().takeUntil(view -> view.size() == placement.members()).blockLast(Fanout.PATIENCE);
        return node;
    }

    @Override
    public Mono<Long> request(byte[] message) {
        return service.request(Bytes.wrap(message)).map(Numbered::number);
    }
}
