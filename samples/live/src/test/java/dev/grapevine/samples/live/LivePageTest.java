package dev.grapevine.samples.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.WebDriverWait;

/**
 * Three instances as processes and one browser with a tab on two of them. Skipped where there is no Chromium. The steps
 * build on each other: an instance that comes back must know what was shared before.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LivePageTest {

    private static final Path SCREENSHOTS = Path.of("target", "screenshots");

    /** A process takes a minute to start where many others compile. */
    private static final Duration SOON = Duration.ofSeconds(120);

    /** Less than any suspicion lasts that only time decides. */
    private static final Duration AT_ONCE = Duration.ofSeconds(3);

    private static Cluster cluster;
    private static ChromeDriver browser;
    private static String firstTab;
    private static String secondTab;

    @BeforeAll
    static void openBothPages(@TempDir Path data) throws IOException, InterruptedException {
        Chromium.assumeInstalled();
        Files.createDirectories(SCREENSHOTS);
        cluster = new Cluster(data);
        browser = Chromium.start();
        await("all instances to be ready", () -> cluster.answers(0) && cluster.answers(1) && cluster.answers(2));
        resize(1280, 1470);
        browser.get(cluster.instance(0).url());
        firstTab = browser.getWindowHandle();
        browser.switchTo().newWindow(WindowType.TAB);
        secondTab = browser.getWindowHandle();
        resize(1280, 1470);
        browser.get(cluster.instance(1).url());
    }

    @AfterAll
    static void close() throws Exception {
        if (browser != null) {
            browser.quit();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void everyPageShowsThreeMembersAndItsOwnAmongThem() {
        for (Map.Entry<String, String> page :
                Map.of(firstTab, "live-1", secondTab, "live-2").entrySet()) {
            browser.switchTo().window(page.getKey());
            await("three members", () -> alive().equals(List.of("live-1", "live-2", "live-3")));
            assertThat(browser.findElement(By.cssSelector(".card.self")).getDomAttribute("data-name"))
                    .isEqualTo(page.getValue());
            await("readings of all three", () -> browser.findElements(By.cssSelector(".cpu .value")).stream()
                    .allMatch(value -> value.getText().endsWith("%")));
        }
    }

    @Test
    @Order(2)
    void whatIsTypedOnOnePageIsReadOnTheOther() throws IOException {
        browser.switchTo().window(firstTab);
        say("merry muscat", "Is anybody on the second instance?");
        browser.switchTo().window(secondTab);
        await("the line of the first page", () -> lines().contains("Is anybody on the second instance?"));
        say("patient syrah", "I am! No Redis, no RabbitMQ, nothing between us.");
        browser.switchTo().window(firstTab);
        await("the answer", () -> lines().contains("I am! No Redis, no RabbitMQ, nothing between us."));

        List<String> before = lines();
        browser.navigate().refresh();
        await("a new page to show the same lines", () -> lines().equals(before));
    }

    @Test
    @Order(3)
    void aFlagThatOnePageAddsAndTogglesIsOnTheOther() throws IOException {
        browser.switchTo().window(firstTab);
        for (String name : List.of("beta-search", "dark-launch", "new-checkout")) {
            addFlag(name);
        }
        toggle("beta-search", "live-1");
        browser.switchTo().window(secondTab);
        await("the flag to be on", () -> isOn("beta-search"));
        toggle("new-checkout", "live-2");
        browser.switchTo().window(firstTab);
        await("the other flag to be on", () -> isOn("new-checkout") && !isOn("dark-launch"));
        shoot("three-members", "light");
        shoot("three-members-dark", "dark");
    }

    @Test
    @Order(4)
    void aRemovedFlagIsGoneFromBoth() {
        browser.switchTo().window(secondTab);
        addFlag("short-lived");
        browser.switchTo().window(firstTab);
        await("the flag", () -> flag("short-lived") != null);
        flag("short-lived").findElement(By.className("remove")).click();
        browser.switchTo().window(secondTab);
        await("the flag to be gone", () -> flag("short-lived") == null);
    }

    @Test
    @Order(5)
    void theCopiesOfTheTwoSidesOfACutDifferAndHaveTheWritesOfBothWhenItIsHealed() throws IOException {
        browser.switchTo().window(firstTab);
        await("all to agree", () -> agreement().equals("Replicas in sync"));
        cutButton("live-3").click();
        await("the others to miss it", () -> alive().equals(List.of("live-1", "live-2")));
        toggle("new-checkout", "live-1");
        toggle("dark-launch", "live-3");
        await(
                "the difference to age",
                () -> browser.findElement(By.id("difference")).getText().matches("for ([2-9]|[1-5]\\d) s"));
        assertThat(agreement()).isEqualTo("Replicas diverged");
        assertThat(isOn("new-checkout", "live-2")).isFalse();
        assertThat(isOn("new-checkout", "live-3")).isTrue();
        assertThat(isOn("dark-launch", "live-2")).isFalse();
        shoot("cut-off", "light");
        shoot("cut-off-dark", "dark");

        cutButton("live-3").sendKeys(Keys.ENTER);
        await("all to agree again", () -> agreement().equals("Replicas in sync"));
        for (String instance : List.of("live-1", "live-2", "live-3")) {
            assertThat(isOn("new-checkout", instance)).as(instance).isFalse();
            assertThat(isOn("dark-launch", instance)).as(instance).isTrue();
        }
        await(
                "the page to tell how long it took",
                () -> browser.findElement(By.id("guide")).getText().startsWith("live-3 and the others converged"));
        shoot("healed", "light");
        await("the third to be seen", () -> alive().equals(List.of("live-1", "live-2", "live-3")));
        toggle("new-checkout", "live-1");
        await("the flag to be on everywhere", () -> isOn("new-checkout"));
    }

    @Test
    @Order(6)
    @Tag("full")
    void theJobsOfAnIsolatedInstanceAreRetriedByTheOthers() throws IOException {
        browser.switchTo().window(firstTab);
        browser.findElement(By.id("submit-jobs")).click();
        await("each instance to run two jobs", () -> Stream.of("live-1", "live-2", "live-3")
                .allMatch(name -> texts(".worker[data-name=" + name + "] [data-state=running]")
                                .size()
                        == 2));
        assertThat(texts(".unfinished")).allMatch(text -> text.matches("[1-9]\\d? unfinished"));
        cutButton("live-3").click();
        toggle("dark-launch", "live-3"); // so that the README's screenshot also shows diverged replicas

        await("two retries", () -> texts(".worker[data-cut=false] .attempt").equals(List.of("attempt 2", "attempt 2")));
        assertThat(texts(".worker[data-name=live-3] .job")).containsAll(texts(".retried .job"));
        shoot("jobs-moved", "light");
        shoot("jobs-moved-dark", "dark");
        await("the others to finish all jobs", () -> unfinished().equals(List.of(0, 0)));

        cutButton("live-3").click();
        await("the third to be seen", () -> alive().equals(List.of("live-1", "live-2", "live-3")));
        await("the third to learn that they are done", () -> unfinished().equals(List.of(0, 0, 0)));
    }

    @Test
    @Order(7)
    void aKilledInstanceIsSeenDeadAndItsReturnIsSeenToo() throws Exception {
        browser.switchTo().window(firstTab);
        cluster.kill(2);
        await(AT_ONCE, "the third to be dead", () -> "dead".equals(status("live-3")));
        assertThat(alive()).containsExactly("live-1", "live-2");
        shoot("one-killed", "light");
        say("noble pinot", "One of us is gone.");

        cluster.start(2);
        await("the third to be back", () -> alive().equals(List.of("live-1", "live-2", "live-3")));
        browser.get(cluster.instance(2).url());
        await("the flags on the page of the third", () -> isOn("beta-search") && isOn("new-checkout"));
        browser.get(cluster.instance(0).url());
    }

    @Test
    @Order(8)
    @Tag("full")
    void aPageWhoseOwnInstanceIsKilledSaysSoAndRecoversWithIt() throws Exception {
        browser.switchTo().window(secondTab);
        await("the stream", () -> linkState().equals("live"));
        cluster.kill(1);
        await("the page to notice", () -> linkState().equals("lost"));
        assertThat(browser.findElement(By.id("notice")).getText()).contains("is not responding");
        shoot("own-instance-killed", "dark");
        browser.switchTo().window(firstTab);
        say("quiet tannat", "Said while the second was down.");
        browser.switchTo().window(secondTab);

        cluster.start(1);
        await(
                "the page to be back",
                () -> linkState().equals("live")
                        && alive().equals(List.of("live-1", "live-2", "live-3"))
                        && isOn("beta-search"));
        say("early chenin", "Here again.");
        browser.switchTo().window(firstTab);
        await("a line from the instance that returned", () -> lines().contains("Here again."));
        browser.switchTo().window(secondTab);
        assertThat(browser.findElement(By.id("notice")).isDisplayed()).isFalse();
        await("its own line and the missed one", () -> lines().containsAll(
                        List.of("Here again.", "Said while the second was down.")));
        assertThat(lines()).hasSize(5).doesNotHaveDuplicates();
        await("the reset for the killed publisher", () -> !texts("#lines .gap").isEmpty());
        shoot("own-instance-back", "light");
    }

    @Test
    @Order(9)
    @Tag("full")
    void theJobsOfAKilledSenderFinishOnTheOtherInstances() throws Exception {
        browser.switchTo().window(secondTab);
        await("the command", () -> texts("#kill-sender")
                .equals(List.of("kill -9 " + cluster.instance(1).pid())));
        await("three idle instances", () -> unfinished().equals(List.of(0, 0, 0)));
        browser.findElement(By.id("submit-jobs")).click();
        await("all to have the jobs", () -> unfinished().stream().allMatch(count -> count > 6));
        cluster.kill(1);

        Set<String> done = new HashSet<>();
        await("the others to finish all jobs", () -> {
            texts(".worker:not([data-name=live-2]) [data-state=done] .job").stream()
                    .filter(job -> job.startsWith("live-2 "))
                    .forEach(done::add);
            return done.size() == 18 && unfinished().equals(List.of(0, 0));
        });
        shoot("sender-killed", "light");

        cluster.start(1);
        await("the sender to be back, without jobs", () -> unfinished().equals(List.of(0, 0, 0)));
    }

    @Test
    @Order(10)
    @Tag("full")
    void theLinksOfASlowInstanceLagWhileTheOthersCarryOn() throws IOException {
        browser.switchTo().window(firstTab);
        // A link that has never been fast counts as distant, and does not lag.
        await(
                "six fast links",
                () -> texts("[data-health=HEALTHY] .round-trip").stream()
                                .filter(time -> time.matches("[<1-4]?\\d ms"))
                                .count()
                        == 6);
        By button = By.cssSelector(".link-column[data-name=live-3] button");
        browser.findElement(button).click();

        await(
                "only its links to lag",
                () -> texts("#links .health")
                                .equals(List.of("healthy", "lagging", "healthy", "lagging", "lagging", "lagging"))
                        && texts(".edge.unhealthy").size() == 2);
        long delay = DelayedLink.DELAY.toMillis();
        await(
                "only its messages to be late",
                () -> millis("live-1", "live-3", "delay") >= delay
                        && millis("live-3", "live-1", "delay") >= delay
                        && millis("live-1", "live-3", "round-trip") >= 2 * delay
                        && millis("live-1", "live-2", "delay") < delay / 2
                        && millis("live-2", "live-1", "delay") < delay / 2);
        assertThat(get("/actuator/grapevine")).containsPattern("\"name\":\"live-3\",[^}]*\"roundTripMillis\":\\d{3,}");
        assertThat(get("/actuator/metrics/grapevine.links.unhealthy")).contains("live-3");
        shoot("slowed-down", "light");
        resize(360, 3600);
        assertThat(wider()).isEqualTo(List.of());
        shoot("slowed-down-telephone", "dark");
        resize(1280, 1470);

        browser.findElement(button).sendKeys(Keys.ENTER);
        await(
                "its links to recover",
                () -> texts("[data-health=HEALTHY]").size() == 6 && millis("live-1", "live-3", "delay") < delay / 2);
    }

    @Test
    @Order(11)
    void thePageFitsATelephoneAndHasNoErrorsOfItsOwn() throws IOException {
        browser.switchTo().window(firstTab);
        await("three members", () -> alive().size() == 3);
        for (int width : List.of(1400, 400, 360)) {
            resize(width, 3000);
            assertThat(wider()).as("what is wider than a window of " + width).isEqualTo(List.of());
        }
        shoot("telephone", "light");
        assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
                .extracting(LogEntry::getMessage)
                .noneMatch(message -> message.contains("Uncaught"));
    }

    @Test
    @Order(12)
    @Tag("full")
    void theFlagsSurviveTheDeathOfAllInstances() throws Exception {
        for (int index = 0; index < Cluster.SIZE; index++) {
            cluster.kill(index);
        }
        for (int index = 0; index < Cluster.SIZE; index++) {
            cluster.start(index);
        }
        await("all instances to be ready", () -> cluster.answers(0) && cluster.answers(1) && cluster.answers(2));

        resize(1280, 1470);
        browser.get(cluster.instance(0).url());
        await(
                "three replicas",
                () -> texts("#copies .copy-name").size() == 3 && agreement().equals("Replicas in sync"));
        assertThat(texts("#flags .flag")).containsExactly("beta-search", "dark-launch", "new-checkout");
        assertThat(List.of(isOn("beta-search"), isOn("dark-launch"), isOn("new-checkout")))
                .containsExactly(true, false, true);
        shoot("all-restarted", "light");
    }

    @Test
    @Order(13)
    @Tag("full")
    void theLeaderIsMarkedAndMovesWhenItIsIsolated() throws IOException {
        String first = awaitLeaderOtherThan("");
        List<LiveInstance> instances = List.of(cluster.instance(0), cluster.instance(1), cluster.instance(2));
        browser.get(urlOf(instances.stream().filter(each -> each.name().equals(first))));
        awaitLeaderOtherThan("");
        await("its button", () -> texts("#copies .copy-name").size() == 3);
        shoot("leader", "light");

        cutButton(first).click();
        await("no leader on its side", () -> texts("#leader, .card.leader, .mesh .leads")
                .equals(List.of("No leader is known on this side.")));
        shoot("leader-isolated", "dark");

        browser.get(urlOf(instances.stream().filter(each -> !each.name().equals(first))));
        awaitLeaderOtherThan(first);
        shoot("leader-moved", "dark");
    }

    /** A time in the links panel; NaN if none is shown. */
    private static double millis(String instance, String peer, String column) {
        String text = String.join("", texts("#links [data-name=" + instance + "] [data-peer=" + peer + "] ." + column));
        return text.endsWith("ms") ? Double.parseDouble(text.replaceAll("\\D", "")) : Double.NaN;
    }

    private static String get(String path) {
        return (String) browser.executeScript("return fetch(arguments[0]).then(response => response.text())", path);
    }

    private static String urlOf(Stream<LiveInstance> instances) {
        return instances.findFirst().orElseThrow().url();
    }

    /** Waits until one member is marked in both the list and the mesh, and returns its name. */
    private static String awaitLeaderOtherThan(String former) {
        AtomicReference<List<String>> marked = new AtomicReference<>();
        await("a leader other than '" + former + "'", () -> {
            List<String> names = texts(".card.leader .name");
            marked.set(names);
            return names.size() == 1
                    && !names.contains(former)
                    && texts(".node:has(.leads) > text:not(.load)").equals(names);
        });
        return marked.get().get(0);
    }

    /** The unfinished jobs according to each instance that is running and not isolated. */
    private static List<Integer> unfinished() {
        return texts(".worker[data-cut=false] .unfinished").stream()
                .map(text -> Integer.valueOf(text.replace(" unfinished", "")))
                .toList();
    }

    /** What makes the page or its table scroll sideways. */
    private static Object wider() {
        return browser.executeScript("return [document.documentElement, document.querySelector('.table')]"
                + ".filter(box => box.scrollWidth > box.clientWidth)"
                + ".flatMap(box => [...box.querySelectorAll('*')]"
                + ".filter(each => each.getBoundingClientRect().right > box.getBoundingClientRect().right)"
                + ".map(each => each.tagName + '.' + each.className + ' ' + each.textContent.slice(0, 40)))");
    }

    private static void say(String author, String text) {
        WebElement name = browser.findElement(By.id("author"));
        name.clear();
        name.sendKeys(author);
        browser.findElement(By.id("text")).sendKeys(text);
        browser.findElement(By.cssSelector("#say button")).click();
    }

    private static List<String> lines() {
        return browser.findElements(By.cssSelector("#lines .text")).stream()
                .map(WebElement::getText)
                .toList();
    }

    /** Reads all matches in one step, because the jobs panel is redrawn on every poll. */
    private static List<String> texts(String selector) {
        String script = "return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)";
        return ((List<?>) browser.executeScript(script, selector))
                .stream().map(String::valueOf).toList();
    }

    private static void addFlag(String name) {
        WebElement input = browser.findElement(By.id("flag-name"));
        await("the last flag to be sent", () -> input.getDomProperty("value").isEmpty());
        input.sendKeys(name);
        browser.findElement(By.cssSelector("#add-flag button")).click();
        await("the flag " + name, () -> flag(name) != null);
    }

    private static WebElement flag(String name) {
        return browser.findElements(By.cssSelector("[data-flag='" + name + "']")).stream()
                .findFirst()
                .orElse(null);
    }

    private static void toggle(String name, String instance) {
        await("the flag " + name, () -> flag(name) != null);
        copy(name, instance).click();
    }

    private static WebElement copy(String flag, String instance) {
        return flag(flag).findElement(By.cssSelector("[data-at='" + instance + "']"));
    }

    private static boolean isOn(String flag, String instance) {
        return "true".equals(copy(flag, instance).getDomAttribute("aria-checked"));
    }

    private static WebElement cutButton(String instance) {
        return browser.findElement(By.cssSelector(".copy[data-name='" + instance + "'] .cut"));
    }

    private static String agreement() {
        return browser.findElement(By.id("verdict")).getText();
    }

    /** At every instance. */
    private static boolean isOn(String name) {
        WebElement flag = flag(name);
        return flag != null
                && flag.findElements(By.className("switch")).stream()
                        .allMatch(each -> "true".equals(each.getDomAttribute("aria-checked")));
    }

    private static List<String> alive() {
        return browser.findElements(By.cssSelector(".card.alive")).stream()
                .map(card -> card.getDomAttribute("data-name"))
                .toList();
    }

    private static String status(String name) {
        return browser.findElements(By.cssSelector(".card[data-name='" + name + "']")).stream()
                .map(card -> card.getDomAttribute("data-status"))
                .findFirst()
                .orElse("absent");
    }

    private static String linkState() {
        return browser.findElement(By.id("link")).getDomAttribute("data-state");
    }

    private static void resize(int width, int height) {
        browser.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    private static void shoot(String name, String scheme) throws IOException {
        browser.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
        browser.executeScript("scrollTo(0, 0)");
        await("colours to settle", () -> (Boolean) browser.executeScript("return !document.getAnimations()"
                + ".some(each => each instanceof CSSTransition || each.animationName === 'arrive')"));
        Files.write(SCREENSHOTS.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
    }

    private static void await(String what, BooleanSupplier condition) {
        await(SOON, what, condition);
    }

    private static void await(Duration time, String what, BooleanSupplier condition) {
        new WebDriverWait(browser, time, Duration.ofMillis(100))
                .ignoring(StaleElementReferenceException.class)
                .withMessage(() -> "waited for " + what + "; the page shows:\n"
                        + browser.findElement(By.tagName("body")).getText())
                .until(driver -> condition.getAsBoolean());
    }
}
