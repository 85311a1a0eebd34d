package dev.grapevine.spring.hibernate;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.util.HashSet;
import java.util.Set;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.jspecify.annotations.NullMarked;

/** The entities of the tests. */
@NullMarked
final class Catalog {

    private Catalog() {}

    @Entity(name = "Product")
    @Table(name = "product")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE, region = "products")
    @NaturalIdCache
    static class Product {
        @Id
        long id;

        @NaturalId(mutable = true)
        String code = "";

        int price;

        @ElementCollection
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<String> tags = new HashSet<>();

        Product() {}

        Product(long id, int price) {
            this.id = id;
            this.code = "p" + id;
            this.price = price;
        }
    }

    enum Zone {
        NORTH
    }

    /** An enum's hash code differs between JVMs. */
    @Embeddable
    record RateId(Zone zone, int grams) {}

    @Entity(name = "Rate")
    @Table(name = "rate")
    @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
    static class Rate {
        static final RateId ID = new RateId(Zone.NORTH, 500);

        @EmbeddedId
        RateId id = ID;

        int price;
    }

    @Entity(name = "Review")
    @Table(name = "review")
    @Cache(usage = CacheConcurrencyStrategy.READ_ONLY)
    static class Review {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        long id;
    }

    @Entity(name = "Account")
    @Table(name = "account")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Account {
        @Id
        long id;

        @Version
        long version;

        int balance;
    }
}
