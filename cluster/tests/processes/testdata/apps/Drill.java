// Redisson, Lettuce and Jedis in the drill of a sharded cluster: see clientdrill_test.go.
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.redisson.Redisson;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPubSub;

public class Drill {
	interface Counter { long of(String key) throws Exception; }
	interface Publisher { void publish(String channel, String text) throws Exception; }
	interface Subscriber { void subscribe(String[] channels, BiConsumer<String, String> hear); }

	static long pause = 400_000_000; // nanoseconds between two rounds

	public static void main(String[] args) {
		if (Integer.getInteger("redissons") != null) {
			redissons(args[0], Integer.getInteger("redissons"));
			return;
		}
		redisson(args[0]);
		lettuce(args[0]);
		jedis(args[0]);
	}

	static void redisson(String address) {
		var config = new Config();
		config.useClusterServers().addNodeAddress("redis://" + address);
		var c = Redisson.create(config);
		drill("Redisson",
			key -> within(c.getAtomicLong(key).incrementAndGetAsync()),
			key -> within(c.getAtomicLong(key).getAsync()),
			(channel, text) -> within(c.getTopic(channel, StringCodec.INSTANCE).publishAsync(text)),
			(channels, hear) -> {
				for (var channel : channels) {
					c.getTopic(channel, StringCodec.INSTANCE).addListener(String.class, (name, text) -> hear.accept(channel, text));
				}
			});
	}

	// redissons starts clients whose readings of the slots are spread over the 5 s between two of them. They share their
	// threads and use no channels, so a publisher only notes its message as heard.
	static void redissons(String address, int count) {
		var threads = new io.netty.channel.nio.NioEventLoopGroup(2);
		pause = 2_000_000_000;
		for (int i = 0; i < count; i++) {
			var config = new Config().setEventLoopGroup(threads);
			config.useClusterServers().addNodeAddress("redis://" + address);
			var c = Redisson.create(config);
			var hearer = new AtomicReference<BiConsumer<String, String>>();
			drill("Redisson" + i,
				key -> within(c.getAtomicLong(key).incrementAndGetAsync()),
				key -> within(c.getAtomicLong(key).getAsync()),
				(channel, text) -> hearer.get().accept(channel, text),
				(channels, hear) -> hearer.set(hear));
			LockSupport.parkNanos(5_000_000_000L / count);
		}
	}

	static void lettuce(String address) {
		var client = RedisClusterClient.create("redis://" + address);
		var c = client.connect().async();
		drill("Lettuce",
			key -> within(c.incr(key)),
			key -> Long.parseLong(within(c.get(key))),
			(channel, text) -> within(c.publish(channel, text)),
			(channels, hear) -> {
				var subscriber = client.connectPubSub();
				subscriber.addListener(new RedisPubSubAdapter<String, String>() {
					@Override public void message(String channel, String text) { hear.accept(channel, text); }
				});
				subscriber.sync().subscribe(channels);
			});
	}

	static void jedis(String address) {
		var c = redis.clients.jedis.RedisClusterClient.create(HostAndPort.from(address));
		drill("Jedis", c::incr, key -> Long.parseLong(c.get(key)), c::publish,
			// The library leaves it to its caller to subscribe again.
			(channels, hear) -> repeat("Jedis", () -> c.subscribe(new JedisPubSub() {
				@Override public void onMessage(String channel, String text) { hear.accept(channel, text); }
			}, channels)));
	}

	// within stops waiting for a reply after 2 s, as an application with other requests to serve would.
	static <T> T within(Future<T> reply) throws Exception { return reply.get(2, TimeUnit.SECONDS); }

	static void drill(String name, Counter incr, Counter get, Publisher publisher, Subscriber subscriber) {
		var keys = IntStream.range(0, 24).mapToObj(i -> name + ":" + i).toArray(String[]::new);
		var counts = new HashMap<String, Long>();
		var heard = new ConcurrentHashMap<String, Long>();
		subscriber.subscribe(keys, (channel, text) -> heard.put(channel, Long.parseLong(text)));
		repeat(name, () -> {
			long began = System.currentTimeMillis();
			for (var key : keys) {
				long n = incr.of(key);
				if (n <= counts.getOrDefault(key, 0L) || get.of(key) < n) System.out.println("wrong " + name + " " + key);
				counts.put(key, n);
				publisher.publish(key, Long.toString(began));
			}
			long oldest = Arrays.stream(keys).mapToLong(key -> heard.getOrDefault(key, 0L)).min().getAsLong();
			System.out.println("round " + name + " " + began + " " + System.currentTimeMillis() + " " + oldest);
		});
	}

	interface Task { void run() throws Exception; }

	static void repeat(String name, Task task) {
		new Thread(() -> {
			while (true) {
				try {
					task.run();
				} catch (Exception e) {
					System.out.println("error " + name + " " + e);
				}
				LockSupport.parkNanos(pause);
			}
		}).start();
	}
}
