import java.net.URI;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.*;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.session.*;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisIndexedHttpSession;
import org.springframework.session.events.*;

/**
 * Two applications share the sessions of Spring Session through different nodes. One of them creates, renames and deletes a session, and
 * lets another session expire. The other application must find the sessions, and both must get the events, which come from keyspace events.
 *
 *   java -cp 'spring/*' Sessions.java address address
 */
public class Sessions {
	@Configuration(proxyBeanMethods = false)
	@EnableRedisIndexedHttpSession
	public static class Settings {}

	static class Application {
		final Set<String> events = ConcurrentHashMap.newKeySet();
		final FindByIndexNameSessionRepository<Session> sessions;

		@SuppressWarnings("unchecked")
		Application(String address) {
			URI uri = URI.create("redis://" + address);
			var context = new AnnotationConfigApplicationContext();
			context.registerBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory(uri.getHost(), uri.getPort()));
			context.register(Settings.class);
			context.addApplicationListener((ApplicationListener<?>) event -> {
				if (event instanceof AbstractSessionEvent e) events.add(e.getClass().getSimpleName() + e.getSessionId());
			});
			context.refresh();
			sessions = context.getBean(FindByIndexNameSessionRepository.class);
		}
	}

	public static void main(String[] addresses) {
		try {
			share(new Application(addresses[0]), new Application(addresses[1]));
			System.out.println("done");
			System.exit(0);
		} catch (Exception e) {
			e.printStackTrace();
			System.exit(1);
		}
	}

	static void share(Application here, Application there) throws Exception {
		Session session = here.sessions.createSession();
		session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ada");
		session.setAttribute("cart", "tea");
		here.sessions.save(session);
		String first = session.getId();
		await(SessionCreatedEvent.class, first, here, there);
		require("tea".equals(there.sessions.findById(first).getAttribute("cart")), "the attribute is missing");

		String second = session.changeSessionId();
		here.sessions.save(session);
		require(there.sessions.findById(first) == null, "the old id is still valid");
		require(there.sessions.findByPrincipalName("ada").keySet().equals(Set.of(second)), "the index does not have the new id");

		here.sessions.deleteById(second);
		await(SessionDeletedEvent.class, second, here, there);
		require(there.sessions.findById(second) == null, "the deleted session is still valid");

		Session brief = here.sessions.createSession();
		brief.setMaxInactiveInterval(Duration.ofSeconds(1));
		here.sessions.save(brief);
		await(SessionExpiredEvent.class, brief.getId(), here, there);
	}

	static void await(Class<?> event, String id, Application... applications) throws Exception {
		System.out.println("waiting for " + event.getSimpleName());
		for (Application application : applications) {
			while (!application.events.contains(event.getSimpleName() + id)) Thread.sleep(10);
		}
	}

	static void require(boolean ok, String fault) {
		if (!ok) throw new IllegalStateException(fault);
	}
}
