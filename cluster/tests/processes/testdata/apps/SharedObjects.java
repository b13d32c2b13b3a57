import java.util.*;
import java.util.concurrent.*;
import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.api.map.event.*;
import org.redisson.config.Config;

/**
 * Two clients of Redisson, each configured for a single server, share locks, queues, maps and topics through different nodes.
 *
 *   java -cp 'redisson/*' SharedObjects.java address address
 */
public class SharedObjects {
	static final int rounds = 20;

	public static void main(String[] addresses) {
		try {
			RedissonClient here = connect(addresses[0]), there = connect(addresses[1]);
			count(here, there);
			pass(here, there);
			listen(here, there);
			transact(here, there);
			System.out.println("done");
			System.exit(0);
		} catch (Exception e) {
			e.printStackTrace();
			System.exit(1);
		}
	}

	static RedissonClient connect(String address) {
		Config config = new Config().setMinCleanUpDelay(1).setMaxCleanUpDelay(1);
		config.useSingleServer().setAddress("redis://" + address);
		return Redisson.create(config);
	}

	// count reads and writes a number under a lock. An increment gets lost if the lock has two holders.
	static void count(RedissonClient... clients) throws Exception {
		List<Future<?>> all = new ArrayList<>();
		for (RedissonClient client : clients) {
			all.add(Executors.newSingleThreadExecutor().submit(() -> {
				RLock lock = client.getLock("redisson:lock");
				RAtomicLong number = client.getAtomicLong("redisson:number");
				for (int i = 0; i < rounds; i++) {
					lock.lock();
					number.set(number.get() + 1);
					lock.unlock();
				}
			}));
		}
		for (Future<?> one : all) one.get();
		require(clients[0].getAtomicLong("redisson:number").get() == rounds * clients.length, "the lock had two holders");
	}

	static void pass(RedissonClient here, RedissonClient there) throws Exception {
		RFuture<String> taken = here.<String>getBlockingQueue("redisson:urgent").pollFromAnyAsync(60, TimeUnit.SECONDS, "redisson:usual");
		there.getBlockingQueue("redisson:usual").add("job");
		require("job".equals(taken.get()), "the job did not arrive");

		CompletableFuture<String> heard = new CompletableFuture<>();
		there.getTopic("redisson:news").addListener(String.class, (channel, message) -> heard.complete(message));
		require(here.getTopic("redisson:news").publish("hello") == 1, "the subscriber of the other node is not counted");
		require("hello".equals(heard.get()), "the message did not arrive");
	}

	// listen awaits the events of a map. The script that deletes expired entries stops publishing as soon as PUBLISH counts no subscriber.
	static void listen(RedissonClient here, RedissonClient there) throws Exception {
		int entries = 100;
		CountDownLatch events = new CountDownLatch(5 * entries);
		RMapCache<Integer, String> watched = there.getMapCache("listened"), map = here.getMapCache("listened");
		watched.addListener((EntryCreatedListener<Integer, String>) event -> events.countDown());
		watched.addListener((EntryUpdatedListener<Integer, String>) event -> events.countDown());
		watched.addListener((EntryRemovedListener<Integer, String>) event -> events.countDown());
		watched.addListener((EntryExpiredListener<Integer, String>) event -> events.countDown());
		for (int i = 0; i < entries; i++) {
			map.put(i, "new", 1, TimeUnit.HOURS);
			map.put(i, "changed");
			map.remove(i);
			map.put(entries + i, "brief", 1, TimeUnit.MILLISECONDS);
		}
		events.await(30, TimeUnit.SECONDS);
		require(events.getCount() == 0, events.getCount() + " events of the map did not arrive");
		map.delete();
	}

	static void transact(RedissonClient here, RedissonClient there) {
		RTransaction transaction = here.createTransaction(TransactionOptions.defaults());
		transaction.getMap("redisson:orders").put("1", "tea");
		transaction.getBucket("redisson:last").set("1");
		transaction.commit();
		require("tea".equals(there.getMap("redisson:orders").get(there.getBucket("redisson:last").get())), "the transaction is incomplete");
		require(here.getKeys().deleteByPattern("redisson:*") == 3, "the scan did not find the three keys");
	}

	static void require(boolean ok, String fault) {
		if (!ok) throw new IllegalStateException(fault);
	}
}
