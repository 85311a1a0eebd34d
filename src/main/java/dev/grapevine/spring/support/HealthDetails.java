package dev.grapevine.spring.support;

import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A bean that adds the problems of a feature to the details of Grapevine's health, without affecting its status. */
@NullMarked
public interface HealthDetails {

    /** Returns an empty map if there is no problem. Must not block. */
    Map<String, Object> healthDetails();
}
