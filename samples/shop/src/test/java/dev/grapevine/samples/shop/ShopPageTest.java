package dev.grapevine.samples.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.samples.shop.AccountController.Account;
import dev.grapevine.samples.shop.ShopCluster.Ports;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.support.ui.WebDriverWait;
import org.springframework.test.web.reactive.server.EntityExchangeResult;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.web.reactive.function.BodyInserters;

/** Three instances as processes, and the page of the first. Skipped where there is no Chromium. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShopPageTest {

    private static final File CHROMIUM = onPath("chromium");
    private static final File DRIVER = onPath("chromedriver");
    private static final Path SCREENSHOTS = Path.of("target", "screenshots");

    /** A process takes half a minute to start where many others compile. */
    private static final Duration SOON = Duration.ofSeconds(60);

    private static final List<String> ALL = List.of("shop-1", "shop-2", "shop-3");

    private static ShopCluster cluster;
    private static ChromeDriver browser;

    @BeforeAll
    static void openThePage() throws Exception {
        boolean here = CHROMIUM.canExecute() && DRIVER.canExecute();
        String missing = "The page is tested in a browser, and chromium and chromedriver are not both on the path";
        if ("true".equals(System.getenv("CI"))) {
            assertThat(here).as(missing).isTrue();
        }
        assumeTrue(here, "Skipped: " + missing);
        Files.createDirectories(SCREENSHOTS);
        cluster = new ShopCluster(freePorts());
        browser = new ChromeDriver(
                new ChromeDriverService.Builder().usingDriverExecutable(DRIVER).build(), options());
        cluster.awaitStart();
        resize(1000, 860);
        browser.get(cluster.url(0));
    }

    private static File onPath(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> new File(folder, name))
                .filter(File::canExecute)
                .findFirst()
                .orElse(new File(name));
    }

    private static ChromeOptions options() {
        ChromeOptions options = new ChromeOptions();
        options.setBinary(CHROMIUM);
        options.addArguments("--headless=new", "--disable-dev-shm-usage", "--hide-scrollbars");
        if ("root".equals(System.getProperty("user.name"))) {
            options.addArguments("--no-sandbox"); // Chromium does not start as root otherwise
        }
        return options;
    }

    /** Below the ephemeral range, from which the browser takes ports while the instances start. */
    private static List<Ports> freePorts() {
        return IntStream.range(10_000, 15_000)
                .mapToObj(pair -> new Ports(2 * pair, 2 * pair + 1))
                .filter(ports -> isFree(ports.web()) && isFree(ports.gossip()))
                .limit(ALL.size())
                .toList();
    }

    private static boolean isFree(int port) {
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    @AfterAll
    static void close() {
        if (browser != null) {
            browser.quit();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void everyInstanceAnswersFromItsCacheOnceItHasAsked() {
        await("three instances", () -> names().equals(ALL));
        // A cache is cleared when its instance first meets another. The page polls once a second.
        By lastFourHits = By.cssSelector(".bar.cache:nth-last-child(-n+4)");
        await("four answers in a row from all caches", () -> cells("*").stream()
                .allMatch(cell -> cell.findElements(lastFourHits).size() == 4));
        assertThat(cells("*")).hasSize(9);
    }

    @Test
    @Order(2)
    void aPriceThatIsChangedOnOneInstanceIsForgottenByAllAndNothingElseIs() throws IOException {
        String price = price("APPLES").equals("2.95") ? "3.15" : "2.95";
        browser.executeScript("document.querySelectorAll('td .bar').forEach(bar => bar.className = 'bar none')");
        type("price", price);

        await("the new price from the source, then from the cache", () -> cells("APPLES").stream()
                .allMatch(cell -> price(cell).equals(price)
                        && from(cell).equals("cache")
                        && !cell.findElements(By.cssSelector(".bar.source")).isEmpty()));
        assertThat(cells("BREAD")).allSatisfy(cell -> assertThat(cell.findElements(By.cssSelector(".bar.source")))
                .isEmpty());
        shoot("changed", "light");
        shoot("changed-dark", "dark");
    }

    @Test
    @Order(3)
    void aPropertyThatIsChangedByTheBusIsChangedOnAllInstancesAndItsTextStaysText() {
        for (String text : List.of("${shop.notice} \\${x} <b>1</b> & 'a'", "Back in five minutes")) {
            type("notice", text);
            await("the notice of all", () -> texts(".notice").equals(List.of(text, text, text)));
        }
    }

    @Test
    @Order(4)
    void whatIsNoPriceIsRefused() throws Exception {
        for (String[] bad : new String[][] {
            {"APPLES", "0"}, {"APPLES", "-5"}, {"APPLES", "100000"}, {"APPLES", "\"cheap\""}, {"..%2F..%2Fpom.xml", "1"}
        }) {
            HttpRequest put = HttpRequest.newBuilder(URI.create(cluster.url(0) + "api/prices/" + bad[0]))
                    .header("Content-Type", "application/json")
                    .PUT(HttpRequest.BodyPublishers.ofString(bad[1]))
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(put, HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .as("%s at %s", bad[0], bad[1])
                    .isEqualTo(400);
        }
    }

    @Test
    @Order(5)
    void aSuccessfulLoginResetsTheLimit() {
        for (int round = 0; round < 2; round++) {
            for (int attempt = 0; attempt < 4; attempt++) {
                postLogin(attempt % 3, "ann", "wrong").expectStatus().isUnauthorized();
            }
            postLogin(round, "Ann", "grapes").expectStatus().isOk();
        }
    }

    @Test
    @Order(6)
    void allInstancesRefuseTheSixthAttemptForANameInAnySpelling() {
        List<String> spellings = List.of("bob", "Bob", "BOB");
        for (int attempt = 0; attempt < 5; attempt++) {
            postLogin(attempt % 3, spellings.get(attempt % 3), "wrong")
                    .expectStatus()
                    .isUnauthorized();
        }

        for (int instance = 0; instance < 3; instance++) {
            postLogin(instance, "bob", "wrong")
                    .expectStatus()
                    .isEqualTo(429)
                    .expectHeader()
                    .value("Retry-After", seconds -> assertThat(Integer.parseInt(seconds))
                            .isBetween(1, 12));
        }
        logIn("bob", "wrong");
        await("the time to wait", () -> texts("#login output")
                .get(0)
                .matches("The request failed \\(too many attempts, try again in \\d+ s\\)\\."));
        postLogin(0, "ann", "grapes").expectStatus().isOk();
    }

    @Test
    @Order(7)
    void aLoginAndACartOfOneInstanceAreShownByAnother() throws IOException {
        browser.get(cluster.url(2));
        logIn("ann", "wrong");
        await("the refusal", () -> texts("#login output")
                .equals(List.of("The request failed (wrong user or password).")));
        logIn("ann", "grapes");
        awaitCart("empty");
        addApples("1 × Apples");

        browser.get(cluster.url(0));
        awaitCart("1 × Apples");
        await("three instances", () -> cells("*").size() == 9);
        shoot("logged-in", "light");
    }

    @Test
    @Order(8)
    void thePageFitsATelephoneAndSaysWhoDoesNotAnswer() throws IOException {
        for (int width : List.of(1400, 700, 390, 320)) {
            resize(width, 1200);
            assertThat(browser.executeScript("return document.documentElement.scrollWidth"))
                    .isEqualTo((long) width);
        }
        resize(390, 1200);
        shoot("telephone", "light");
        cluster.kill(2);
        await("the third to be missed", () -> cells("*").stream()
                .map(ShopPageTest::from)
                .toList()
                .equals(List.of("cache", "cache", "cache", "cache", "cache", "cache", "none", "none", "none")));
        resize(1000, 860);
        shoot("one-killed", "light");
        assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
                .extracting(LogEntry::getMessage)
                .noneMatch(message -> message.contains("Uncaught"));
    }

    @Test
    @Order(9)
    void theLoginAndTheCartSurviveTheKillOfTheirInstanceUntilTheLogout() {
        browser.get(cluster.url(1));
        awaitCart("1 × Apples");
        addApples("2 × Apples");

        browser.get(cluster.url(0));
        awaitCart("2 × Apples");
        browser.findElement(By.name("logout")).click();
        await("the login form", () -> browser.findElement(By.id("login")).isDisplayed());

        browser.get(cluster.url(1));
        logIn("ann", "grapes");
        awaitCart("empty");
    }

    /** Logs in with a new session, outside the browser. */
    private static WebTestClient.ResponseSpec postLogin(int instance, String user, String password) {
        WebTestClient client = WebTestClient.bindToServer()
                .baseUrl(cluster.url(instance))
                .responseTimeout(SOON)
                .build();
        EntityExchangeResult<Account> account = client.get()
                .uri("/api/account")
                .exchange()
                .expectBody(Account.class)
                .returnResult();
        return client.post()
                .uri("/login")
                .cookie(
                        "SESSION",
                        account.getResponseCookies().getFirst("SESSION").getValue())
                .header("X-CSRF-TOKEN", account.getResponseBody().csrfToken())
                .body(BodyInserters.fromFormData("username", user).with("password", password))
                .exchange();
    }

    private static void logIn(String user, String password) {
        await("the login form", () -> browser.findElement(By.id("login")).isDisplayed());
        Map.of("username", user, "password", password).forEach((name, text) -> {
            browser.findElement(By.name(name)).clear();
            browser.findElement(By.name(name)).sendKeys(text);
        });
        browser.findElement(By.cssSelector("#login button")).click();
    }

    private static void addApples(String expected) {
        await("the products", () -> texts("#cart option").contains("Apples"));
        browser.findElement(By.name("add")).click();
        awaitCart(expected);
    }

    private static void awaitCart(String contents) {
        await("the cart", () -> texts("#cart h2").equals(List.of("Cart of ann: " + contents)));
    }

    private static void type(String form, String text) {
        WebElement input = browser.findElement(By.cssSelector("#" + form + " input"));
        await("the last change to be taken", () -> input.getDomProperty("value").isEmpty());
        input.sendKeys(text);
        browser.findElement(By.cssSelector("#" + form + " button")).click();
    }

    private static List<String> names() {
        return texts(".name");
    }

    private static List<String> texts(String selector) {
        return browser.findElements(By.cssSelector(selector)).stream()
                .map(WebElement::getText)
                .toList();
    }

    private static List<WebElement> cells(String item) {
        return browser.findElements(By.cssSelector(item.equals("*") ? "td" : "td[data-item=" + item + "]"));
    }

    private static String from(WebElement cell) {
        return String.valueOf(cell.getDomAttribute("data-from"));
    }

    private static String price(WebElement cell) {
        return cell.findElement(By.className("price")).getText();
    }

    private static String price(String item) {
        return price(cells(item).get(0));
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
        Files.write(SCREENSHOTS.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
    }

    private static void await(String what, BooleanSupplier condition) {
        new WebDriverWait(browser, SOON, Duration.ofMillis(100))
                .withMessage(() -> "waited for " + what + "; the page shows:\n"
                        + browser.findElement(By.tagName("body")).getText())
                .until(driver -> condition.getAsBoolean());
    }
}
