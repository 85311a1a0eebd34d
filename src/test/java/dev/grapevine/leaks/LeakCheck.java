package dev.grapevine.leaks;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Fails a Jupiter class after which a buffer has leaked. With the other engines, it fails the JVM's run at its end.
 * JUnit loads it as a service. The samples compile this package too.
 */
@NullMarked
public final class LeakCheck implements LauncherSessionListener, TestExecutionListener, AfterAllCallback {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        BufferLeaks.install();
        session.getLauncher().registerTestExecutionListeners(this);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        BufferLeaks.attributeTo(test.getUniqueId());
    }

    @Override
    public void afterAll(ExtensionContext context) {
        BufferLeaks.assertNone(false);
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        BufferLeaks.assertNone(true);
    }
}
