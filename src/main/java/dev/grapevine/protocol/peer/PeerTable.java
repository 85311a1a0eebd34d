package dev.grapevine.protocol.peer;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The status, path and health of each peer. Only {@code PeerCoordinator} writes it; the cores get a {@link PeerView}.
 *
 * <p>The table owns the paths and their health. It reads statuses from SWIM's member records instead of copying them,
 * because most members of a large cluster never have a path.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A peer has a row exactly while it is linked or relayed. It is both while a relay bypasses its stalled link.
 *   <li>Status and path are independent: a member that has left keeps its path until it stops.
 *   <li>The lists are sorted, so that a random choice does not depend on the order in which paths opened.
 * </ul>
 */
public final class PeerTable implements PeerView {

    private static final class Row {
        private Member member;
        private int version;
        private boolean isLinked;
        private boolean isRelayed;
        private boolean isClosing;
        private boolean isRefused;
        private LinkState health = LinkState.STALLED;

        Row(Member member) {
            this.member = member;
        }
    }

    private final MemberView members;
    private final Map<Origin, Row> rows = new LinkedHashMap<>();
    private final List<Origin> linked = new ArrayList<>();
    private final List<Origin> reachable = new ArrayList<>();
    private final List<Origin> linkedView = Collections.unmodifiableList(linked);
    private final List<Origin> reachableView = Collections.unmodifiableList(reachable);

    public PeerTable(MemberView members) {
        this.members = members;
    }

    /** Records a link that is new or answers again. It replaces the peer's route. */
    public void link(Member peer) {
        Row row = open(peer);
        row.isLinked = true;
        row.isRelayed = false;
        insert(linked, peer.origin());
    }

    public void openRoute(Member peer) {
        open(peer).isRelayed = true;
    }

    private Row open(Member peer) {
        Row row = rows.computeIfAbsent(peer.origin(), first -> new Row(peer));
        row.member = peer;
        row.isClosing = false;
        row.isRefused = false;
        insert(reachable, peer.origin());
        return row;
    }

    private static void insert(List<Origin> sorted, Origin peer) {
        int index = Collections.binarySearch(sorted, peer);
        if (index < 0) {
            sorted.add(-index - 1, peer);
        }
    }

    public void unlink(Origin peer) {
        linked.remove(peer);
        update(peer, row -> row.isLinked = false);
    }

    public void closeRoute(Origin peer) {
        update(peer, row -> row.isRelayed = false);
    }

    /** Records that both sides have released a link. */
    public void markClosing(Origin peer) {
        update(peer, row -> row.isClosing = true);
    }

    /** Records that a link is being closed because its peer was not admitted. */
    public void markRefused(Origin peer) {
        update(peer, row -> row.isRefused = true);
    }

    public boolean isRefused(Origin peer) {
        Row row = rows.get(peer);
        return row != null && row.isRefused;
    }

    public void setVersion(Origin peer, int version) {
        update(peer, row -> row.version = version);
    }

    public void setHealth(Origin peer, LinkState health) {
        update(peer, row -> row.health = health);
    }

    private void update(Origin peer, Consumer<Row> change) {
        Row row = rows.get(peer);
        if (row != null) {
            change.accept(row);
            if (!row.isLinked && !row.isRelayed) {
                rows.remove(peer);
                reachable.remove(peer);
            }
        }
    }

    @Override
    public Map<Origin, Member> present() {
        return members.present();
    }

    @Override
    public boolean isPresent(Origin member) {
        return members.isPresent(member);
    }

    @Override
    public @Nullable MemberStatus status(Origin member) {
        return members.status(member);
    }

    @Override
    public @Nullable Member departed(Origin member) {
        return members.departed(member);
    }

    @Override
    public boolean isLinked(Origin peer) {
        Row row = rows.get(peer);
        return row != null && row.isLinked;
    }

    @Override
    public boolean speaks(Origin peer, int version) {
        Row row = rows.get(peer);
        return row != null && row.version >= version;
    }

    @Override
    public boolean isRelayed(Origin peer) {
        Row row = rows.get(peer);
        return row != null && row.isRelayed;
    }

    @Override
    public boolean isReachable(Origin peer) {
        return rows.containsKey(peer);
    }

    @Override
    public boolean isUsable(Origin peer) {
        Row row = rows.get(peer);
        return row != null && !row.isClosing;
    }

    @Override
    public LinkState health(Origin peer) {
        Row row = rows.get(peer);
        return row == null ? LinkState.STALLED : row.health;
    }

    @Override
    public Member member(Origin peer) {
        return Objects.requireNonNull(rows.get(peer)).member;
    }

    @Override
    public List<Origin> linked() {
        return linkedView;
    }

    @Override
    public List<Origin> reachable() {
        return reachableView;
    }

    @Override
    public List<Member> usable() {
        return rows.values().stream()
                .filter(row -> !row.isClosing)
                .map(row -> row.member)
                .toList();
    }
}
