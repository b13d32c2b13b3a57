import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import java.util.*;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Jedis or Lettuce asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
 *
 *   java -cp 'spring/*' Sentinels.java jedis|lettuce key sentinel...
 */
public class Sentinels {
	public static void main(String[] args) throws Exception {
		List<String> sentinels = List.of(args).subList(2, args.length);
		Consumer<String> add = args[0].equals("jedis") ? jedis(args[1], sentinels) : lettuce(args[1], sentinels);
		for (int number = 0; ; number++) {
			try {
				add.accept(String.valueOf(number));
				System.out.println("wrote " + number);
			} catch (JedisException | RedisException e) {
				System.out.println(e);
			}
			Thread.sleep(20);
		}
	}

	static Consumer<String> jedis(String key, List<String> sentinels) {
		JedisSentinelPool pool = new JedisSentinelPool("mymaster", new HashSet<>(sentinels));
		return member -> {
			try (Jedis master = pool.getResource()) {
				master.sadd(key, member);
			}
		};
	}

	static Consumer<String> lettuce(String key, List<String> sentinels) {
		var master = RedisClient.create("redis-sentinel://" + String.join(",", sentinels) + "#mymaster").connect().sync();
		return member -> master.sadd(key, member);
	}
}
