package dev.grapevine.spring.session;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.security.oauth2.jwt.JwtClaimsSet;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.NimbusJwtEncoder;
import org.springframework.web.util.UriComponentsBuilder;
import reactor.core.publisher.Mono;
import reactor.netty.DisposableServer;
import reactor.netty.http.server.HttpServer;

/** An OpenID Connect provider on loopback, at which the user "olga" is always logged in. */
@NullMarked
final class MockIdentityProvider implements AutoCloseable {

    private final JWKSet keys;
    private final DisposableServer server;
    private volatile String nonce = "";

    MockIdentityProvider() throws JOSEException {
        RSAKey key = new RSAKeyGenerator(2048).keyID("key").generate();
        keys = new JWKSet(key);
        server = HttpServer.create()
                .host("127.0.0.1")
                .handle((request, response) -> request.receive().then().then(Mono.defer(() -> response.header(
                                "Content-Type", "application/json")
                        .sendString(Mono.just(answer(request.fullPath())))
                        .then())))
                .bindNow();
    }

    String uri() {
        return "http://127.0.0.1:" + server.port();
    }

    /** Returns the path to which the provider redirects an authorization request. */
    String authorize(String location) {
        Map<String, String> query = UriComponentsBuilder.fromUriString(location)
                .build()
                .getQueryParams()
                .toSingleValueMap();
        nonce = query.get("nonce");
        return "/login/oauth2/code/mock?code=code&state=" + query.get("state");
    }

    private String answer(String path) {
        return switch (path) {
            case "/keys" -> keys.toString();
            case "/user" ->
                "{\"sub\":\"olga\",\"groups\":[\"staff\"],\"address\":{\"country\":\"NO\"},\"updated_at\":1}";
            default ->
                "{\"access_token\":\"a\",\"token_type\":\"Bearer\",\"expires_in\":600,\"id_token\":\"" + idToken()
                        + "\"}";
        };
    }

    private String idToken() {
        JwtClaimsSet claims = JwtClaimsSet.builder()
                .issuer(uri())
                .subject("olga")
                .audience(List.of("client"))
                .issuedAt(Instant.now())
                .expiresAt(Instant.now().plusSeconds(600))
                .claim("nonce", nonce)
                .claim("realm", Map.of("roles", List.of("user")))
                .build();
        return new NimbusJwtEncoder(new ImmutableJWKSet<>(keys))
                .encode(JwtEncoderParameters.from(claims))
                .getTokenValue();
    }

    @Override
    public void close() {
        server.disposeNow();
    }
}
