// The source of suspending-handlers.jar, which is checked in so that the build needs no Kotlin compiler. After a change:
// kotlinc -jvm-target 17 -cp <test class path> -d suspending-handlers.jar SuspendingHandlers.kt
package fixture

import dev.grapevine.queue.Job
import dev.grapevine.spring.handler.GrapevineResponder
import dev.grapevine.spring.handler.GrapevineWorker
import java.util.function.Consumer
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf

class SuspendingHandlers(private val events: Consumer<String>) {

    @GrapevineWorker("mails")
    suspend fun send(job: Job<String>) {
        delay(20)
        events.accept("sent " + job.value())
    }

    @GrapevineResponder("prices")
    suspend fun prices(item: String): List<Long> {
        delay(1)
        require(item == "tea") { "unknown item" }
        return listOf(1, 2)
    }

    @GrapevineResponder("quotes")
    suspend fun quotes(item: String): Flow<String> {
        delay(1)
        return flowOf("$item 1", "$item 2")
    }

    @GrapevineResponder("waits")
    suspend fun await(item: String) {
        try {
            events.accept("waiting for $item")
            awaitCancellation()
        } finally {
            events.accept("cancelled")
        }
    }
}
