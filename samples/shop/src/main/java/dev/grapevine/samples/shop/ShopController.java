package dev.grapevine.samples.shop;

import dev.grapevine.Grapevine;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.CrossOrigin;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The page's HTTP API. */
@RestController
class ShopController {

    private static final int MAX_CENTS = 99_999;

    /** A price, and whether it was a cache hit. */
    record PriceView(Item item, int cents, boolean cached) {}

    /** The name and HTTP port of an instance. */
    record Instance(String name, String port) {}

    /** The state of one instance, as sent to the page. */
    record Shop(String name, String notice, List<PriceView> prices, List<Instance> instances) {}

    private final Prices prices;
    private final ShopProperties properties;
    private final Grapevine grapevine;

    ShopController(Prices prices, ShopProperties properties, Grapevine grapevine) {
        this.prices = prices;
        this.properties = properties;
        this.grapevine = grapevine;
    }

    /** Returns this instance's state. Cross-origin requests are allowed because each page polls all instances. */
    @GetMapping("/api/shop")
    @CrossOrigin(originPatterns = {"http://127.0.0.1:[*]", "http://localhost:[*]"})
    Mono<Shop> shop() {
        long asked = System.nanoTime();
        return Flux.fromArray(Item.values())
                .flatMapSequential(item ->
                        prices.find(item).map(price -> new PriceView(item, price.cents(), price.readAt() - asked <= 0)))
                .collectList()
                .map(answers -> new Shop(grapevine.self().name(), properties.getNotice(), answers, instances()));
    }

    private List<Instance> instances() {
        return grapevine.members().stream()
                .filter(member -> member.metadata().containsKey("http.port"))
                .map(member -> new Instance(member.name(), member.metadata().get("http.port")))
                .toList();
    }

    @PutMapping("/api/prices/{item}")
    Mono<Void> change(@PathVariable Item item, @RequestBody int cents) {
        if (cents < 1 || cents > MAX_CENTS) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST, "Price must be 1 to " + MAX_CENTS + " cents, but was " + cents);
        }
        return prices.change(item, cents);
    }
}
