package dev.grapevine.spring.stomp;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.user.DefaultUserDestinationResolver;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.MessageBuilder;

/**
 * Narrows what Spring's resolver finds to the local sessions. When it preserves the receive order, Spring keeps state
 * for each resolved session until it disconnects here. It also casts its resolver, hence the superclass.
 */
final class LocalUserResolver extends DefaultUserDestinationResolver {

    private final DefaultUserDestinationResolver all;
    private final SessionDirectory directory;

    LocalUserResolver(DefaultUserDestinationResolver all, SessionDirectory directory) {
        super(all.getSimpUserRegistry());
        setUserDestinationPrefix(all.getDestinationPrefix());
        this.all = all;
        this.directory = directory;
    }

    @Override
    public void setRemoveLeadingSlash(boolean remove) {
        all.setRemoveLeadingSlash(remove);
    }

    @Override
    public @Nullable UserDestinationResult resolveDestination(Message<?> message) {
        UserDestinationResult found = all.resolveDestination(message);
        if (found == null
                || SimpMessageHeaderAccessor.getMessageType(message.getHeaders()) != SimpMessageType.MESSAGE
                || found.getSessionIds().stream().allMatch(directory::isLocal)) {
            return found;
        }
        Set<String> sessions = new LinkedHashSet<>();
        Set<String> targets = new LinkedHashSet<>();
        for (String id :
                found.getSessionIds().stream().filter(directory::isLocal).toList()) {
            UserDestinationResult one = all.resolveDestination(MessageBuilder.fromMessage(message)
                    .setHeader(SimpMessageHeaderAccessor.SESSION_ID_HEADER, id)
                    .build());
            if (one != null && one.getSessionIds().equals(Set.of(id))) { // unless it has just disconnected
                sessions.add(id);
                targets.addAll(one.getTargetDestinations());
            }
        }
        return new UserDestinationResult(
                found.getSourceDestination(), targets, found.getSubscribeDestination(), found.getUser(), sessions);
    }
}
