package dev.grapevine.samples.live;

import java.io.IOException;

/** Exits this process when its parent terminates for any reason, detected by the end of standard input. */
final class ParentProcessWatcher implements Runnable {

    private ParentProcessWatcher() {}

    static void start() {
        Thread thread = new Thread(new ParentProcessWatcher(), "parent-watch");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void run() {
        try {
            while (System.in.read() >= 0) {
                // The parent sends no input; only the end of the stream matters.
            }
        } catch (IOException e) {
            System.err.println("Failed to watch the parent process; exiting: " + e);
        }
        System.exit(0);
    }
}
