package dev.grapevine.spring;

import dev.grapevine.storage.StorageException;
import java.net.BindException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Suggests a remedy for a {@link GrapevineBindException}. */
final class GrapevineBindFailureAnalyzer extends AbstractFailureAnalyzer<GrapevineBindException> {

    @Override
    protected FailureAnalysis analyze(Throwable rootFailure, GrapevineBindException cause) {
        String message = String.valueOf(cause.getMessage());
        return new FailureAnalysis(message, action(message, cause), cause);
    }

    private String action(String message, GrapevineBindException cause) {
        if (findCause(cause, StorageException.class) != null) {
            return "Check the file named in the description. 'grapevine.storage.path' must be a writable directory "
                    + "with free space, which no other instance or cluster uses.";
        } else if (findCause(cause, BindException.class) != null) {
            return "Stop the process that is listening on that port, or set 'grapevine.bind' to another address; "
                    + "port 0 selects a free port.";
        } else if (message.contains(SecretProperty.NAME)) {
            return "Update the configuration of all instances as described above.";
        } else if (message.contains("TLS: ")) {
            return "Correct the key or certificate named in the description.";
        }
        return "Set 'grapevine.bind' to an address of this machine as host:port, such as 0.0.0.0:7946.";
    }
}
