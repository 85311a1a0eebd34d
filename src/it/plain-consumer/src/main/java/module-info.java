/** Has the lines that docs/guide/getting-started.md gives for the module path. */
module consumer {
    requires dev.grapevine;
    requires reactor.core;
    requires org.reactivestreams;
    requires org.slf4j;
    requires io.netty.resolver.dns;
}
