import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.config.Config;

/**
 * Two clients of Redisson with default settings compete for locks, semaphores and latches in a cluster. A client that waits depends on the
 * message that the script of the other one publishes. The program fails if a wait takes 10 s, and prints the time of a lock and its release.
 *
 *   java -cp 'lib/*' Locks.java address...
 */
public class Locks {
	static final int rounds = 10;
	static final ExecutorService threads = Executors.newCachedThreadPool();

	interface Part { void run(RedissonClient client) throws Exception; }

	public static void main(String[] addresses) {
		try {
			List<RedissonClient> clients = List.of(connect(addresses), connect(addresses));
			for (String name : List.of("a", "b", "c")) { // their slots have different leaders
				exclude(clients, 1, c -> c.getLock("lock" + name));
				exclude(clients, 1, c -> c.getFairLock("fair" + name));
				// The release of a write lock wakes only threads that wait already. One that is just about to wait misses it, with Redis too.
				exclude(clients, 20, c -> c.getReadWriteLock("rw" + name).writeLock());
				share(clients, "semaphore" + name);
				meet(clients, "latch" + name);
			}
			measure(clients.get(0).getLock("alone"));
			System.out.println("done");
			System.exit(0);
		} catch (Exception e) {
			e.printStackTrace();
			System.exit(1);
		}
	}

	static RedissonClient connect(String[] addresses) {
		Config config = new Config();
		for (String address : addresses) config.useClusterServers().addNodeAddress("redis://" + address);
		return Redisson.create(config);
	}

	static void together(List<RedissonClient> clients, Part part) throws Exception {
		List<Future<?>> all = new ArrayList<>();
		for (RedissonClient client : clients) all.add(threads.submit(() -> { part.run(client); return null; }));
		for (Future<?> one : all) one.get();
	}

	static void require(boolean ok, String fault) {
		if (!ok) throw new IllegalStateException(fault);
	}

	/** Takes a lock in as many attempts, which share the 10 s. */
	static boolean take(RLock lock, int attempts) throws InterruptedException {
		for (int i = 0; i < attempts; i++) {
			if (lock.tryLock(10_000 / attempts, TimeUnit.MILLISECONDS)) return true;
		}
		return false;
	}

	static void exclude(List<RedissonClient> clients, int attempts, java.util.function.Function<RedissonClient, RLock> lockOf) throws Exception {
		AtomicInteger inside = new AtomicInteger();
		together(clients, client -> {
			RLock lock = lockOf.apply(client);
			for (int i = 0; i < rounds; i++) {
				require(take(lock, attempts), lock.getName() + " does not become free");
				require(inside.incrementAndGet() == 1 && lock.isHeldByCurrentThread(), lock.getName() + " has two holders");
				inside.decrementAndGet();
				lock.unlock();
			}
		});
	}

	static void share(List<RedissonClient> clients, String name) throws Exception {
		clients.get(0).getSemaphore(name).trySetPermits(1);
		together(clients, client -> {
			RSemaphore semaphore = client.getSemaphore(name);
			for (int i = 0; i < rounds; i++) {
				require(semaphore.tryAcquire(java.time.Duration.ofSeconds(10)), name + " has no permit");
				semaphore.release();
			}
		});
	}

	static void meet(List<RedissonClient> clients, String name) throws Exception {
		clients.get(0).getCountDownLatch(name).trySetCount(clients.size());
		together(clients, client -> {
			RCountDownLatch latch = client.getCountDownLatch(name);
			latch.countDown();
			require(latch.await(10, TimeUnit.SECONDS), name + " does not open");
		});
	}

	static void measure(RLock lock) {
		long began = System.nanoTime();
		for (int i = 0; i < rounds; i++) {
			lock.lock();
			lock.unlock();
		}
		System.out.println("a lock and its release take " + (System.nanoTime() - began) / rounds / 1000 + " us");
	}
}
