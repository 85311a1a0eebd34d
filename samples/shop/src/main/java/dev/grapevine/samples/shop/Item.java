package dev.grapevine.samples.shop;

/** A product of the shop. */
enum Item {
    APPLES(320),
    BREAD(450),
    CHEESE(780);

    /** The initial price. */
    final int initialCents;

    Item(int initialCents) {
        this.initialCents = initialCents;
    }
}
