package dev.grapevine.samples.shop;

import java.security.Principal;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.server.csrf.CsrfToken;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Mono;

/** The user and the cart, in an ordinary {@link WebSession}. Nothing here knows of Grapevine. */
@NullMarked
@RestController
class AccountController {

    private static final String CART = "cart";

    /** The state of a session, as sent to the page. */
    record Account(@Nullable String user, Map<Item, Integer> cart, String csrfToken) {}

    @GetMapping("/api/account")
    Mono<Account> account(@Nullable Principal user, WebSession session, ServerWebExchange exchange) {
        Mono<CsrfToken> csrf = exchange.getRequiredAttribute(CsrfToken.class.getName());
        return csrf.map(token -> new Account(user == null ? null : user.getName(), cart(session), token.getToken()));
    }

    @PostMapping("/api/cart/{item}")
    void add(@PathVariable Item item, WebSession session) {
        Map<Item, Integer> cart = cart(session);
        cart.merge(item, 1, Integer::sum);
        session.getAttributes().put(CART, cart);
    }

    private static Map<Item, Integer> cart(WebSession session) {
        return session.getAttributeOrDefault(CART, new EnumMap<>(Item.class));
    }
}
