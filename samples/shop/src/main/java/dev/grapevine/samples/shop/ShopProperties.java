package dev.grapevine.samples.shop;

import org.springframework.boot.context.properties.ConfigurationProperties;

/** Properties that Spring Cloud Bus changes on all instances through {@code /actuator/busenv}. */
@ConfigurationProperties("shop")
class ShopProperties {

    private String notice = "";

    public String getNotice() {
        return notice;
    }

    public void setNotice(String notice) {
        this.notice = notice;
    }
}
