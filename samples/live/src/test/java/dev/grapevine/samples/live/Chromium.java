package dev.grapevine.samples.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.util.stream.Stream;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/** The headless browser of the tests. */
final class Chromium {

    private static final File BROWSER = onPath("chromium");
    private static final File DRIVER = onPath("chromedriver");

    private Chromium() {}

    /** Skips the test if there is no browser, or fails it in CI. */
    static void assumeInstalled() {
        boolean here = BROWSER.canExecute() && DRIVER.canExecute();
        String missing = "The page is tested in a browser, and chromium and chromedriver are not both on the path";
        if ("true".equals(System.getenv("CI"))) {
            assertThat(here).as(missing).isTrue();
        }
        assumeTrue(here, "Skipped: " + missing);
    }

    static ChromeDriver start() {
        ChromeOptions options = new ChromeOptions();
        options.setBinary(BROWSER);
        options.addArguments("--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--hide-scrollbars");
        // Without a screen a tab may get no frame for a minute, and a card that fades in stays invisible.
        options.addArguments("--force-prefers-reduced-motion");
        // A name for loopback that browsers treat like any other plain HTTP host.
        options.addArguments("--no-proxy-server", "--host-resolver-rules=MAP ops.test 127.0.0.1");
        return new ChromeDriver(
                new ChromeDriverService.Builder().usingDriverExecutable(DRIVER).build(), options);
    }

    private static File onPath(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> new File(folder, name))
                .filter(File::canExecute)
                .findFirst()
                .orElse(new File(name));
    }
}
