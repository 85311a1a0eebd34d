// The source of data-classes.jar, which is checked in so that the build needs no Kotlin compiler. After a change:
// kotlinc -jvm-target 17 -d data-classes.jar DataClasses.kt
package fixture

data class Order(val id: String, val count: Int)

data class Quota(val limit: Int = 10, val plan: String = "free")

data class Account(val name: String, val isBlocked: Boolean)

data class Switch(var isOn: Boolean = false, var label: String = "")

@JvmInline
value class UserId(val value: String)

data class Visit(val user: UserId, val pages: Set<String>)

data class Filter(val regex: Regex)

val filter = Filter(Regex("a+"))

val examples: List<Any> =
    listOf(Order("o1", 3), Quota(500, "gold"), Account("ann", true), Switch(true, "hall"), Visit(UserId("u"), setOf("a")))
