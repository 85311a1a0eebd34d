package dev.grapevine.spring.session;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.session.web.http.CookieHttpSessionIdResolver;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.HttpSessionIdResolver;
import org.springframework.session.web.http.SessionRepositoryFilter;

/**
 * Keeps a response from setting the id that its request carried.
 *
 * <p>Spring's filter does that in an async or error dispatch, if another request has changed the id meanwhile. A long
 * poll would then undo a login.
 */
record StaleIdGuard(ObjectProvider<HttpSessionIdResolver> resolvers, ObjectProvider<CookieSerializer> cookies)
        implements BeanPostProcessor {

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof SessionRepositoryFilter<?> filter && name.equals("springSessionRepositoryFilter")) {
            // The filter refuses new sessions in committed responses only with this resolver class, so it is not
            // wrapped.
            cookies.ifUnique(serializer -> {
                CookieHttpSessionIdResolver resolver = new CookieHttpSessionIdResolver();
                resolver.setCookieSerializer(new Cookies(serializer));
                filter.setHttpSessionIdResolver(resolver);
            });
            resolvers.ifAvailable(custom -> filter.setHttpSessionIdResolver(new Ids(custom)));
        }
        return bean;
    }

    private record Cookies(CookieSerializer delegate) implements CookieSerializer {

        @Override
        public void writeCookieValue(CookieValue cookie) {
            String id = cookie.getCookieValue();
            if (id.isEmpty() || !readCookieValues(cookie.getRequest()).contains(id)) {
                delegate.writeCookieValue(cookie);
            }
        }

        @Override
        public List<String> readCookieValues(HttpServletRequest request) {
            return delegate.readCookieValues(request);
        }
    }

    private record Ids(HttpSessionIdResolver delegate) implements HttpSessionIdResolver {

        @Override
        public void setSessionId(HttpServletRequest request, HttpServletResponse response, String id) {
            if (!resolveSessionIds(request).contains(id)) {
                delegate.setSessionId(request, response, id);
            }
        }

        @Override
        public List<String> resolveSessionIds(HttpServletRequest request) {
            return delegate.resolveSessionIds(request);
        }

        @Override
        public void expireSession(HttpServletRequest request, HttpServletResponse response) {
            delegate.expireSession(request, response);
        }
    }
}
