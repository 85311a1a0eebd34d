package dev.grapevine.transport.rsocket;

import dev.grapevine.transport.rsocket.tls.LinkSecurity;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.util.List;

/** Detects from the first bytes of an inbound connection whether it uses TLS. It does not interpret them otherwise. */
final class TlsDetector extends ByteToMessageDecoder {

    /** The size of a TLS record header. The first frame of an RSocket peer is always longer. */
    private static final int HEADER_BYTES = 5;

    private final LinkSecurity security;
    private final TlsSession session;
    private boolean done;

    TlsDetector(LinkSecurity security, TlsSession session) {
        this.security = security;
        this.session = session;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (done) {
            in.skipBytes(in.readableBytes());
        } else if (in.readableBytes() < HEADER_BYTES) {
            return;
        } else if (SslHandler.isEncrypted(in, false)) {
            session.begin(this, security);
        } else if (security.isRequired()) {
            done = true;
            in.skipBytes(in.readableBytes());
            session.isMissing();
        } else {
            context.pipeline().remove(this);
        }
    }
}
