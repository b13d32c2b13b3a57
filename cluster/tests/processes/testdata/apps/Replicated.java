import java.util.List;
import org.redisson.Redisson;
import org.redisson.api.RSet;
import org.redisson.client.RedisException;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/**
 * Redisson adds numbers to a set until it is killed, and prints those that were acknowledged. With several addresses it uses its
 * replicated mode, which finds the master by the roles of the nodes, and reads from the others.
 *
 *   java -cp 'redisson/*' Replicated.java key address...
 */
public class Replicated {
	public static void main(String[] args) throws Exception {
		String[] nodes = List.of(args).stream().skip(1).map(address -> "redis://" + address).toArray(String[]::new);
		Config config = new Config();
		if (nodes.length == 1) config.useSingleServer().setAddress(nodes[0]);
		else config.useReplicatedServers().addNodeAddress(nodes);
		RSet<String> set = Redisson.create(config).getSet(args[0], StringCodec.INSTANCE);
		for (int number = 0; ; number++) {
			try {
				set.add(String.valueOf(number));
				System.out.println((set.contains(String.valueOf(number)) ? "wrote " : "missed ") + number);
			} catch (RedisException e) {
				System.out.println(e);
			}
			Thread.sleep(20);
		}
	}
}
