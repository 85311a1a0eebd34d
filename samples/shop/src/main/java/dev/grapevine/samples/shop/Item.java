package dev.grapevine.samples.shop;

/** What the shop sells. */
enum Item {
    APPLES(320),
    BREAD(450),
    CHEESE(780);

    /** The price until it is changed. */
    final int initialCents;

    Item(int initialCents) {
        this.initialCents = initialCents;
    }
}
