import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/**
 * RMapCacheNative of Redisson keeps the lifetimes of its entries as deadlines of fields. The program uses it in a cluster, and prints "done"
 * if each result is right.
 *
 *   java -cp 'lib/*' NativeCache.java address...
 */
public class NativeCache {
	static final Duration hour = Duration.ofHours(1);

	public static void main(String[] addresses) {
		try {
			Config config = new Config().setCodec(StringCodec.INSTANCE);
			for (String address : addresses) config.useClusterServers().addNodeAddress("redis://" + address);
			RedissonClient client = Redisson.create(config);
			for (String name : List.of("a", "b", "c")) use(client.getMapCacheNative("native" + name)); // their slots have different leaders
			System.out.println("done");
			System.exit(0);
		} catch (Throwable e) {
			e.printStackTrace();
			System.exit(1);
		}
	}

	static void use(RMapCacheNative<String, String> map) throws Exception {
		equal(null, map.put("long", "1", hour));
		equal("1", map.put("long", "2", hour));
		equal(true, map.fastPut("fast", "3", hour));
		equal("2", map.putIfAbsent("long", "4", hour));
		equal(true, map.fastPutIfAbsent("absent", "5", hour));
		map.putAll(Map.of("x", "6", "y", "7"), hour);
		map.put("lasting", "8");
		for (String key : List.of("long", "fast", "absent", "x", "y")) {
			long left = map.remainTimeToLive(key);
			equal(true, 0 < left && left <= hour.toMillis());
		}
		equal(Map.of("lasting", -1L, "none", -2L), map.remainTimeToLive(Set.of("lasting", "none")));
		equal(false, map.expireEntryIfNotSet("long", hour));
		equal(true, map.expireEntryIfGreater("long", hour.multipliedBy(2)));
		equal(false, map.expireEntryIfLess("fast", hour.multipliedBy(2)));
		equal(true, map.clearExpire("fast"));
		equal(-1L, map.remainTimeToLive("fast"));

		equal(2, map.expireEntries(Set.of("x", "y", "none"), Duration.ofMillis(20)));
		while (map.get("x") != null) Thread.yield();
		equal(4, map.size());
		equal(Map.of("long", "2", "fast", "3", "absent", "5", "lasting", "8"), map.readAllMap());
		equal(Set.of("long", "fast", "absent", "lasting"), new HashSet<>(map.keySet()));
	}

	static void equal(Object want, Object got) {
		if (!Objects.equals(want, got)) throw new AssertionError("got " + got + ", want " + want);
	}
}
