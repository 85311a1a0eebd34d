package dev.grapevine.spring.web;

import dev.grapevine.spring.support.SessionWatcher;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.method.support.HandlerMethodReturnValueHandler;
import org.springframework.web.method.support.HandlerMethodReturnValueHandlerComposite;
import org.springframework.web.method.support.ModelAndViewContainer;
import reactor.core.publisher.Flux;

/**
 * Prepares a {@code Flux} for Spring MVC's own handlers. Any may contain a browser stream, and so learns of the session's
 * end. Server-sent events are also written to a {@link NonBlockingResponse}.
 */
final class EventReturnValueHandler implements HandlerMethodReturnValueHandler {

    private final HandlerMethodReturnValueHandlerComposite handlers = new HandlerMethodReturnValueHandlerComposite();
    private final JsonViewEncoder views;
    private final ConnectionLimit connections;
    private final ObjectProvider<SessionWatcher> sessions;

    EventReturnValueHandler(
            List<HandlerMethodReturnValueHandler> handlers,
            JsonViewEncoder views,
            ConnectionLimit connections,
            ObjectProvider<SessionWatcher> sessions) {
        this.sessions = sessions;
        this.connections = connections;
        this.views = views;
        this.handlers.addHandlers(handlers);
    }

    @Override
    public boolean supportsReturnType(MethodParameter returnType) {
        return bodyOf(returnType).toClass().isAssignableFrom(Flux.class);
    }

    private static ResolvableType bodyOf(MethodParameter returnType) {
        ResolvableType type = ResolvableType.forMethodParameter(returnType);
        return type.toClass() == ResponseEntity.class ? type.getGeneric() : type;
    }

    @Override
    public void handleReturnValue(
            @Nullable Object value, MethodParameter type, ModelAndViewContainer container, NativeWebRequest original)
            throws Exception {
        Object body = value instanceof ResponseEntity<?> entity ? entity.getBody() : value;
        if (!(body instanceof Flux<?> events)) {
            handlers.handleReturnValue(value, type, container, original);
            return;
        }
        HttpServletRequest request = Objects.requireNonNull(original.getNativeRequest(HttpServletRequest.class));
        Flux<?> watched = withSessionEnd(events, request);
        if (!bodyOf(type).getGeneric().toClass().isAssignableFrom(ServerSentEvent.class)) {
            handlers.handleReturnValue(withBody(value, watched), type, container, original);
            return;
        }
        NonBlockingResponse response = new NonBlockingResponse(
                request, Objects.requireNonNull(original.getNativeResponse(HttpServletResponse.class)));
        Flux<?> limited = request.getProtocol().startsWith("HTTP/1") // later versions share connections
                ? connections.apply(watched, () -> response.setHeader(HttpHeaders.CONNECTION, "close"))
                : watched;
        Flux<?> paced = response.pace(views.apply(limited, type));
        handlers.handleReturnValue(withBody(value, paced), type, container, new ServletWebRequest(request, response));
        response.start();
    }

    private static Object withBody(@Nullable Object value, Flux<?> body) {
        return value instanceof ResponseEntity<?> entity
                ? new ResponseEntity<>(body, entity.getHeaders(), entity.getStatusCode())
                : body;
    }

    /** Spring MVC has already loaded the session, to look for flash attributes. */
    private Flux<?> withSessionEnd(Flux<?> events, HttpServletRequest request) {
        SessionWatcher watcher = sessions.getIfAvailable();
        HttpSession session = watcher == null ? null : request.getSession(false);
        return watcher == null || session == null
                ? events
                : events.contextWrite(SessionEnd.asContext(watcher.whenEnded(session::getAttribute)));
    }
}
