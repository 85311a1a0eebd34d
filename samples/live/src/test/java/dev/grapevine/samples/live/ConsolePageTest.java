package dev.grapevine.samples.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.WebDriverWait;

/** The console in a browser, behind a round-robin proxy with a path prefix. The steps build on each other. */
@NullMarked
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsolePageTest {

    private static final Path SCREENSHOTS = Path.of("target", "screenshots");
    private static final String MARKUP = "<img src=x onerror=alert(1)>";

    private static Cluster cluster;
    private static RoundRobinProxy proxy;
    private static ChromeDriver browser;

    @BeforeAll
    static void open(@TempDir Path data) throws Exception {
        Chromium.assumeInstalled();
        Files.createDirectories(SCREENSHOTS);
        cluster = new Cluster(
                data,
                "--console-fixture",
                "--spring.application.version=2.4.1",
                "--grapevine.cluster=shop",
                "--management.endpoint.grapevineconsole.show-values=always");
        proxy = new RoundRobinProxy(IntStream.range(0, Cluster.SIZE)
                .mapToObj(i -> cluster.instance(i).ports().http())
                .toList());
        browser = Chromium.start();
        await("all instances", () -> IntStream.range(0, Cluster.SIZE).allMatch(cluster::answers));
        resize(1180, 900);
        browser.get(proxy.url() + "/actuator/grapevineconsole");
    }

    @AfterAll
    static void close() throws Exception {
        if (browser != null) {
            browser.quit();
        }
        if (cluster != null) {
            proxy.close();
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void aHealthyClusterShowsItsMembersStoresTasksAndLeader() throws IOException {
        awaitText("problems", "All is well");
        awaitText("locks", "demo live-");
        press("Run now: sync-prices");
        confirm();
        awaitText("stores", "1,200");
        awaitText("stores", "Agrees with live-");
        awaitText("members", "3 answering");
        await("three reports", () -> text("members").split("Ready", -1).length == 4);

        assertThat(text("members")).contains("2.4.1", "this instance").containsPattern("\\d ms");
        assertThat(text("tasks")).contains("daily-digest", "sync-prices");
        assertThat(text("source")).startsWith("Answered by live-");
        assertThat(browser.findElements(By.cssSelector("#mesh .edge"))).hasSize(3);
        shoot("console-well", "light", 1180);
    }

    @Test
    @Order(2)
    void failuresAreNamedWithTheirErrors() throws Exception {
        send(0, "POST", "fixture/outage?on=true", "");
        send(0, "POST", "fixture/mails?id=order&count=3", "");
        send(0, "POST", "fixture/mails?id=reminder&count=45&hours=5", "");
        press("Run now: daily-digest");
        confirm();

        awaitText("problems", "Queue “mails” holds 3 dead jobs");
        awaitText("problems", "Task “daily-digest” has failed in its last run");
        awaitText("problems", "IllegalStateException: Connection refused");
        press("Show jobs: dead in mails");
        awaitText("jobs", "order-3");

        assertThat(text("jobs")).contains("Connection refused: smtp.internal:25");
        awaitNoText("result", "started");
        awaitNoText("stores", "Not compared");
        browser.executeScript("document.activeElement.blur()");
        shoot("console", "light", 1180);
        shoot("console-dark", "dark", 1180);
        shoot("console-phone", "light", 390);
    }

    @Test
    @Order(3)
    void markupInAJobStaysText() throws Exception {
        send(0, "POST", "fixture/mails?count=1&id=" + URLEncoder.encode(MARKUP, UTF_8), "");
        awaitText("jobs", "Exception: " + MARKUP);

        assertThat(text("jobs").split("onerror", -1))
                .as("the id, the payload and the error")
                .hasSize(4);
        assertThat(browser.findElements(By.cssSelector("main img"))).isEmpty();
        assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
                .map(LogEntry::getMessage)
                .isEmpty();
    }

    @Test
    @Order(4)
    void aDropAsksFirstAndADeadJobIsRetriedByKeyboard() throws Exception {
        press("Drop: order-1");
        browser.switchTo().activeElement().sendKeys(Keys.ENTER); // the default is to go back
        press("Drop: " + MARKUP + "-1");
        confirm();
        awaitNoText("jobs", MARKUP);
        assertThat(text("jobs")).contains("order-1");

        send(0, "POST", "fixture/outage?on=false", "");
        press("Retry: order-1");
        awaitText("problems", "holds 2 dead jobs");
        press("Retry all: mails");
        confirm();
        awaitText("result", "Enqueued 2 jobs again");
        press("Run now: daily-digest");
        confirm();

        awaitText("problems", "All is well");
    }

    @Test
    @Order(5)
    void aRefreshKeepsTheFocusAndThePage() throws Exception {
        press("Show 45 delayed jobs of mails");
        awaitText("jobs", "1 to 20 of 45");
        browser.findElement(By.cssSelector("[data-key=Next]")).sendKeys(Keys.ENTER);
        awaitText("jobs", "21 to 40 of 45");
        WebElement focused = button("Delete: reminder-40");
        browser.executeScript("arguments[0].focus()", focused);

        send(1, "POST", "actuator/grapevineconsole/cancel-job", "{\"name\":\"mails\",\"id\":\"reminder-1\"}");
        awaitText("jobs", "21 to 40 of 44");

        assertThat(browser.switchTo().activeElement()).isEqualTo(focused);
        browser.navigate().refresh();
        awaitText("jobs", "21 to 40 of 44");
        browser.findElement(By.cssSelector("[data-key=close]")).sendKeys(Keys.ENTER);
    }

    @Test
    @Order(6)
    void aRetryingJobShowsItsRootCauseAndRunsOnceAlthoughAnAnswerIsLost() throws Exception {
        send(0, "POST", "fixture/invoice", "");
        press("Show 1 retrying jobs of invoices");
        awaitText("jobs", "caused by UnknownHostException: api.billing.example.com");
        shoot("console-retrying", "light", 1180);

        proxy.losesAnswer.set(true);
        press("Run now: invoice-1");
        confirm();

        awaitText("result", "The answer was lost");
        awaitText("jobs", "draft\n2 in ");
        press("Delete: invoice-1");
        confirm();
        awaitText("result", "The job is deleted");
    }

    @Test
    @Order(7)
    void thePageOpensAndActsWhileAnInstanceAnswers503() throws Exception {
        proxy.failsAssets = true;
        browser.navigate().refresh();
        proxy.unavailable = 2;
        press("Show 44 delayed jobs of mails");

        for (int job = 2; job <= 4; job++) {
            press("Run now: reminder-" + job);
            confirm();
            awaitText("jobs", "1 to 20 of " + (45 - job));
            awaitText("result", "The job is due now");
        }

        awaitText("problems", "failed. An instance is unavailable (HTTP 503)");
        assertThat(browser.findElement(By.id("stale")).isDisplayed()).isFalse();
        browser.findElement(By.cssSelector("[data-key=close]")).sendKeys(Keys.ENTER);
        shoot("console-unavailable", "light", 1180);
        proxy.unavailable = -1;
        proxy.failsAssets = false;
    }

    @Test
    @Order(8)
    void thePageWorksIfAProxysPolicyForbidsInlineScripts() {
        proxy.policy = "default-src 'self'";
        browser.navigate().refresh();
        proxy.policy = "";

        awaitText("problems", "All is well");
        await("the styles", () -> browser.findElement(By.tagName("main"))
                .getCssValue("display")
                .equals("grid"));
        browser.navigate().refresh();
    }

    @Test
    @Order(9)
    void anIsolatedInstanceIsNamedFromTheLargerSide() throws Exception {
        send(2, "PUT", "api/link", "{\"cut\":true}");

        awaitText("problems", "Running, but cut off: live-3");
        awaitText("problems", "No other member is visible from live-3");
        assertThat(text("source")).doesNotContain("live-3");
        shoot("console-isolated", "dark", 1180);
    }

    @Test
    @Order(10)
    void theIsolatedInstanceRefusesChangesAndTheOthersNameItWhenTheyDeleteAJob() throws Exception {
        String delayedJobs = "actuator/grapevineconsole#queue=mails&state=delayed";
        browser.get(cluster.instance(2).url() + delayedJobs);
        awaitText("jobs", "Unavailable: this instance has no majority");

        press("Delete: reminder-5");
        assertThat(browser.findElement(By.id("confirm")).isDisplayed()).isFalse();
        assertThat(button("Drop: prices").findElement(By.xpath("..")).getText()).contains("no majority");
        assertThat(text("locks")).startsWith("Unknown");
        assertThat(text("tasks")).startsWith("Unknown");
        shoot("console-minority", "light", 1180);
        shoot("console-minority-phone", "dark", 390);

        browser.get(cluster.instance(0).url() + delayedJobs);
        press("Delete: reminder-5");
        confirm();
        awaitText("result", "may still run on live-3");

        browser.get(proxy.url() + "/actuator/grapevineconsole");
        send(2, "PUT", "api/link", "{\"cut\":false}");
        awaitText("members", "3 answering");
        awaitNoText("problems", "do not form one cluster");
    }

    @Test
    @Order(11)
    void crashesStayListedAfterTheRestartsOnEveryInstance() throws Exception {
        for (int crash = 0; crash < 2; crash++) {
            cluster.kill(1);
            cluster.start(1);
            await("the restart", () -> cluster.answers(1));
        }

        browser.get(cluster.instance(1).url() + "actuator/grapevineconsole");
        awaitText("problems", "live-2 crashed 2 times");

        assertThat(text("source")).contains("live-2");
        assertThat(uptimeOf("live-2")).isLessThan(uptimeOf("live-1"));
        shoot("console-crashes", "light", 1180);
        browser.get(proxy.url() + "/actuator/grapevineconsole");
        awaitText("problems", "live-2 crashed 2 times");
    }

    private static Duration uptimeOf(String member) {
        String[] uptime = browser.findElement(
                        By.xpath("//*[@id='members']//tr[td/span='" + member + "']/td[@data-label='Uptime']"))
                .getText()
                .split(" ", -1);
        return Duration.ofSeconds(Long.parseLong(uptime[0]) * (uptime[1].equals("min") ? 60 : 1));
    }

    @Test
    @Order(12)
    void crashesOfAFixedIdAreListedTogetherWhateverItsAddress() throws Exception {
        for (int crash = 0; crash < 2; crash++) {
            cluster.kill(2);
            cluster.move(2);
            cluster.start(2);
            await("the restart", () -> cluster.answers(2));
        }

        awaitText("problems", "live-3 crashed 2 times");
        assertThat(text("problems")).containsOnlyOnce("live-3 crashed").doesNotContain("declared dead", "unclean");
    }

    @Test
    @Order(13)
    void aCrashOfAllInstancesIsListedButTheirGracefulStopIsNot() throws Exception {
        IntStream.range(0, Cluster.SIZE).forEach(i -> cluster.instance(i).kill());
        startAll();
        awaitText("problems", "live-1, live-2, and live-3 restarted");
        assertThat(text("problems")).contains("after a crash");
        shoot("console-all-crashed", "light", 1180);

        IntStream.range(0, Cluster.SIZE).forEach(i -> cluster.instance(i).stop());
        startAll();

        awaitText("members", "3 answering");
        awaitText("problems", "All is well");
    }

    private static void startAll() {
        IntStream.range(0, Cluster.SIZE)
                .forEach(i -> cluster.instance(i).ended().join());
        IntStream.range(0, Cluster.SIZE).forEach(cluster::start);
        await("all instances", () -> IntStream.range(0, Cluster.SIZE).allMatch(cluster::answers));
        browser.navigate().refresh();
    }

    @Test
    @Order(14)
    void killedInstancesCostTheMajorityUntilTheyAreRetiredAndThenTheDataIsStale() throws Exception {
        cluster.kill(1);
        cluster.kill(2);
        awaitText("problems", "live-2 was declared dead");
        awaitText("problems", "There has been no majority");
        await("both names", () -> text("problems").matches("(?s).*Absent voters: live-[23], live-[23]\\..*"));
        assertThat(text("problems")).contains("The wait ends when they return");
        assertThat(browser.findElement(By.id("stale")).isDisplayed()).isFalse();
        shoot("console-killed", "light", 1180);

        retireAbsentMembers();
        awaitText("result", "Retired 2 members");
        awaitNoText("problems", "There has been no majority");

        cluster.kill(0);
        awaitText("stale", "This data is stale");
        assertThat(text("members")).contains("live-1");
    }

    @Test
    @Order(15)
    void aNewInstanceBesideASilentSeedNamesItAndFoundsAVoterSetOnRequest(@TempDir Path data) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            LiveInstance.Ports ports = cluster.instance(0).ports();
            List<Integer> seeds = List.of(ports.gossip(), silent.getLocalPort());
            LiveInstance alone = LiveInstance.start(
                    "live-1", ports, seeds, data, System.out::println, "--grapevine.maps.ready-grace-period=0s");
            try {
                await("the start", () -> cluster.answers(0));
                browser.get(alone.url() + "actuator/grapevineconsole");
                awaitText("problems", "These seeds do not answer: 127.0.0.1:" + silent.getLocalPort());
                shoot("console-unfounded", "dark", 390);

                retireAbsentMembers();
                awaitText("result", "No voter was absent");
                awaitText("locks", "demo live-1");
                awaitNoText("problems", "There has been no majority");
            } finally {
                alone.stop();
                alone.awaitEnd(15);
            }
        }
    }

    private static void retireAbsentMembers() {
        By button = By.cssSelector("[data-key=retire-members]");
        await("the remedy", () -> !browser.findElements(button).isEmpty());
        browser.findElement(button).sendKeys(Keys.ENTER);
        confirm();
    }

    private static void send(int instance, String method, String path, String json)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(cluster.instance(instance).url() + path))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isLessThan(300);
    }

    private static WebElement button(String label) {
        By selector = By.cssSelector("button[aria-label='" + label + "']");
        await("the button " + label, () -> !browser.findElements(selector).isEmpty());
        return browser.findElement(selector);
    }

    private static void press(String label) {
        button(label).sendKeys(Keys.ENTER);
    }

    private static void confirm() {
        browser.switchTo().activeElement().sendKeys(Keys.TAB);
        browser.switchTo().activeElement().sendKeys(Keys.ENTER);
    }

    private static String text(String id) {
        return browser.findElement(By.id(id)).getText();
    }

    private static void awaitText(String id, String part) {
        await("'" + part + "'", () -> text(id).contains(part));
    }

    private static void awaitNoText(String id, String part) {
        await("the end of '" + part + "'", () -> !text(id).contains(part));
    }

    private static void resize(int width, long height) {
        browser.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    private static void shoot(String name, String scheme, int width) throws IOException {
        browser.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
        resize(width, 900);
        resize(width, (Long) browser.executeScript("return document.documentElement.scrollHeight"));
        assertThat(browser.executeScript("return document.documentElement.scrollWidth"))
                .isEqualTo((long) width);
        await("the colours", () -> (Boolean) browser.executeScript("return document.getAnimations().length === 0"));
        Files.write(SCREENSHOTS.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
        resize(1180, 900);
    }

    private static void await(String what, BooleanSupplier condition) {
        new WebDriverWait(browser, Duration.ofSeconds(120), Duration.ofMillis(100))
                .ignoring(StaleElementReferenceException.class)
                .withMessage(() -> "waited for " + what + "; the page shows:\n"
                        + browser.findElement(By.tagName("body")).getText())
                .until(driver -> condition.getAsBoolean());
    }
}
