package dev.grapevine.spring.session;

import com.nimbusds.jose.JOSEException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;

/** Spring Security on three MVC instances, with requests in strict round robin. */
@NullMarked
class SharedLoginsTomcatTest extends SharedLoginsTest {

    SharedLoginsTomcatTest() throws JOSEException {}

    @Override
    WebApplicationType type() {
        return WebApplicationType.SERVLET;
    }

    @Override
    @SuppressWarnings("unchecked")
    Map<String, Session> sessionsOf(ConfigurableApplicationContext instance, String user) {
        return instance.getBean(FindByIndexNameSessionRepository.class).findByPrincipalName(user);
    }

    @Override
    void delete(ConfigurableApplicationContext instance, String id) {
        instance.getBean(SessionRepository.class).deleteById(id);
    }
}
