import io.lettuce.core.*;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.util.*;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Jedis or Lettuce asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
 * With "replicas", Lettuce reads each from a replica. A single address is that of a load balancer.
 * The variable ADVISED adds the settings of clients.md.
 *
 *   java -cp 'spring/*' Sentinels.java jedis|lettuce|replicas key sentinel...
 */
public class Sentinels {
	public static void main(String[] args) throws Exception {
		List<String> sentinels = List.of(args).subList(2, args.length);
		Consumer<String> add = switch (args[0]) {
			case "jedis" -> jedis(args[1], sentinels);
			case "lettuce" -> System.getenv("ADVISED") == null ? lettuce(args[1], sentinels) : advisedLettuce(args[1], sentinels);
			default -> replicas(args[1], sentinels);
		};
		for (int number = 0; ; number++) {
			try {
				add.accept(String.valueOf(number));
				System.out.println("wrote " + number);
			} catch (JedisException | RedisException | CancellationException e) { // Lettuce cancels the commands for a former master
				System.out.println("failed " + e);
			}
			Thread.sleep(20);
		}
	}

	static Consumer<String> jedis(String key, List<String> sentinels) {
		var pool = sentinels.size() == 1 ? new JedisPool(url(sentinels)) : new JedisSentinelPool("mymaster", new HashSet<>(sentinels));
		return member -> {
			try (Jedis master = pool.getResource()) {
				master.sadd(key, member);
			}
		};
	}

	static Consumer<String> lettuce(String key, List<String> sentinels) {
		var master = RedisClient.create(url(sentinels)).connect().sync();
		return member -> master.sadd(key, member);
	}

	static Consumer<String> advisedLettuce(String key, List<String> sentinels) {
		var uri = RedisURI.create(url(sentinels).replace("#", "?timeout=2s#"));
		var master = MasterReplica.connect(RedisClient.create(), StringCodec.UTF8, uri).sync();
		return member -> master.sadd(key, member);
	}

	static Consumer<String> replicas(String key, List<String> sentinels) {
		var nodes = MasterReplica.connect(RedisClient.create(), StringCodec.UTF8, RedisURI.create(url(sentinels)));
		nodes.setReadFrom(ReadFrom.REPLICA);
		return member -> {
			nodes.sync().sadd(key, member);
			if (!nodes.sync().sismember(key, member)) System.out.println("missed " + member);
		};
	}

	static String url(List<String> addresses) {
		return addresses.size() == 1 ? "redis://" + addresses.get(0) : "redis-sentinel://" + String.join(",", addresses) + "#mymaster";
	}
}
