package dev.grapevine.spring.hibernate;

import dev.grapevine.spring.hibernate.Catalog.Product;
import dev.grapevine.spring.hibernate.Catalog.Rate;
import jakarta.persistence.EntityManagerFactory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** A Spring Boot application with JPA that obeys the lines of its input. Its arguments are a name, an address and seeds. */
@NullMarked
@EnableAutoConfiguration
public final class CatalogMember {

    private static final BufferedReader INPUT =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

    private static boolean isClosing;

    private CatalogMember() {}

    public static void main(String[] arguments) throws IOException {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                CatalogMember.class,
                "--spring.application.name=catalog",
                "--spring.main.web-application-type=none",
                "--spring.jpa.properties.hibernate.generate_statistics=true",
                "--grapevine.name=" + arguments[0],
                "--grapevine.bind=" + arguments[1],
                "--grapevine.seeds=" + String.join(",", List.of(arguments).subList(2, arguments.length)))) {
            answer("started");
            obeyInput(context.getBean(EntityManagerFactory.class));
        }
    }

    /** After the command {@code close}, a destroy method reads the input. It declares no dependency on the factory. */
    @Bean
    DisposableBean service(ObjectProvider<EntityManagerFactory> factory) {
        return () -> {
            if (isClosing) {
                answer("closing");
                obeyInput(factory.getObject());
            }
        };
    }

    private static void obeyInput(EntityManagerFactory entities) throws IOException {
        SessionFactory factory = entities.unwrap(SessionFactory.class);
        for (String line = INPUT.readLine(); line != null && !line.equals("stop"); line = INPUT.readLine()) {
            if (line.equals("close")) {
                isClosing = true;
                return;
            }
            String[] command = line.split(" ");
            long before = factory.getStatistics().getPrepareStatementCount();
            String result = factory.fromTransaction(session -> obey(session, command));
            answer(result + (factory.getStatistics().getPrepareStatementCount() == before ? " cached" : ""));
        }
    }

    private static String obey(Session session, String[] command) {
        Product product = session.bySimpleNaturalId(Product.class).load("p1");
        if (product == null) {
            session.persist(new Product(1, 0));
            session.persist(new Rate());
            return "created";
        }
        Rate rate = session.find(Rate.class, Rate.ID);
        if (command[0].equals("write")) {
            product.price = rate.price = Integer.parseInt(command[1]);
            product.tags.clear();
            product.tags.add(command[1]);
            return "written";
        }
        Integer queried = session.createSelectionQuery("select price from Product", Integer.class)
                .setCacheable(true)
                .getSingleResult();
        return product.price + " " + rate.price + " " + queried + " " + product.tags;
    }

    /** Uses the format of the process tests. */
    private static void answer(String text) {
        System.out.println("@ 0 - - 0 !" + text);
    }
}
