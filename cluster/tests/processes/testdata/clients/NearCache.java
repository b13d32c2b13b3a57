import java.util.*;

import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.api.options.LocalCachedMapOptions;
import org.redisson.config.Config;

/**
 * Two clients of Redisson with default settings share locally cached maps in a cluster. For each line of input, one client
 * changes all maps, and the program prints "fresh" once the other one reads the new values. It fails if they stay stale.
 *
 *   java -cp 'lib/*' NearCache.java address...
 */
public class NearCache {
	public static void main(String[] addresses) throws Exception {
		List<RLocalCachedMap<String, Integer>> written = maps(addresses), read = maps(addresses);
		Scanner input = new Scanner(System.in);
		for (int round = 0; round == 0 || input.hasNextLine() && input.nextLine() != null; round++) {
			int value = round;
			long deadline = System.currentTimeMillis() + 30_000;
			for (var map : written) map.fastPut("price", value);
			long stale;
			while ((stale = read.stream().filter(map -> map.get("price") != value).count()) > 0) {
				if (System.currentTimeMillis() > deadline) {
					System.out.println(stale + " of " + read.size() + " maps are stale");
					System.exit(1);
				}
				Thread.sleep(100);
			}
			System.out.println("fresh");
		}
		System.exit(0);
	}

	static List<RLocalCachedMap<String, Integer>> maps(String[] addresses) {
		Config config = new Config();
		for (String address : addresses) config.useClusterServers().addNodeAddress("redis://" + address);
		RedissonClient client = Redisson.create(config);
		List<RLocalCachedMap<String, Integer>> maps = new ArrayList<>();
		for (int i = 0; i < 24; i++) maps.add(client.getLocalCachedMap(LocalCachedMapOptions.name("prices" + i)));
		return maps;
	}
}
