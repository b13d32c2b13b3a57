import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.Pattern;
import org.redisson.api.*;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/**
 * This program calls random functions of Redisson's objects, with random arguments. Each object has a few keys, so its scripts find them in
 * many states.
 *
 *   java -cp 'lib/*' Redisson.java host port [calls]
 */
public class Redisson {
	static final Random random = new Random(1);

	// These functions wait, listen, need another server, or return cursors. SharedObjects.java tests the listeners.
	static final Pattern left = Pattern.compile(
		".*(Async|Listener|terator|tream|Distributed|MapReduce|Service)|get(Lock|FairLock|ReadWriteLock|Semaphore|PermitExpirableSemaphore|CountDownLatch)|lock|lockInterruptibly|await.*|take.*|subscribe.*|unsubscribe.*"
			+ "|acquire|migrate|copy|load.*|wait|notify.*|equals|hashCode|toString|getClass|destroy|forEach|pollFromAny.*|pollLastFromAny.*|pollFirstFromAny.*|poll(First|Last)?AndOffer.*|move|spliterator|random.*|entryRandom|keyRandom|readSort.*|sortTo|containsEach"
			+ "|rename.*|removeRandom.*|findCommon.*|copyAndReplace|newCondition|countUnionApprox|getIdleTime|sizeInMemory|dump|restore.*|getInternalEncoding|getReferenceCount|getAccessFrequency|getExpireTime|isExists.*|compute.*|merge|getSet|removeIf");

	public static void main(String[] args) throws Exception {
		Config config = new Config().setCodec(StringCodec.INSTANCE);
		config.setLockWatchdogTimeout(600_000).useSingleServer().setAddress("redis://" + args[0] + ":" + args[1]).setConnectionMinimumIdleSize(1).setConnectionPoolSize(4).setRetryAttempts(0);
		RedissonClient client = org.redisson.Redisson.create(config);
		int calls = args.length > 2 ? Integer.parseInt(args[2]) : 3000;

		Map<Class<?>, List<Object>> objects = new LinkedHashMap<>();
		for (String name : List.of("a", "b")) {
			add(objects, RLock.class, client.getLock("lock" + name));
			add(objects, RLock.class, client.getFairLock("fair" + name));
			add(objects, RLock.class, client.getReadWriteLock("rw" + name).readLock());
			add(objects, RLock.class, client.getReadWriteLock("rw" + name).writeLock());
			add(objects, RLock.class, client.getSpinLock("spin" + name));
			add(objects, RFencedLock.class, client.getFencedLock("fenced" + name));
			add(objects, RSemaphore.class, client.getSemaphore("semaphore" + name));
			add(objects, RPermitExpirableSemaphore.class, client.getPermitExpirableSemaphore("permits" + name));
			add(objects, RCountDownLatch.class, client.getCountDownLatch("latch" + name));
			add(objects, RRateLimiter.class, client.getRateLimiter("limit" + name));
			add(objects, RMap.class, client.getMap("map" + name));
			add(objects, RMapCache.class, client.getMapCache("mapcache" + name));
			add(objects, RSetCache.class, client.getSetCache("setcache" + name));
			add(objects, RSet.class, client.getSet("set" + name));
			add(objects, RList.class, client.getList("list" + name));
			add(objects, RDeque.class, client.getDeque("deque" + name));
			add(objects, RBoundedBlockingQueue.class, client.getBoundedBlockingQueue("bounded" + name));
			add(objects, RRingBuffer.class, client.getRingBuffer("ring" + name));
			add(objects, RDelayedQueue.class, client.getDelayedQueue(client.getQueue("queue" + name)));
			add(objects, RScoredSortedSet.class, client.getScoredSortedSet("scores" + name));
			add(objects, RLexSortedSet.class, client.getLexSortedSet("lex" + name));
			add(objects, RListMultimap.class, client.getListMultimap("lists" + name));
			add(objects, RSetMultimap.class, client.getSetMultimap("sets" + name));
			add(objects, RListMultimapCache.class, client.getListMultimapCache("listscache" + name));
			add(objects, RSetMultimapCache.class, client.getSetMultimapCache("setscache" + name));
			add(objects, RTimeSeries.class, client.getTimeSeries("series" + name));
			add(objects, RBucket.class, client.getBucket("bucket" + name));
			add(objects, RAtomicLong.class, client.getAtomicLong("long" + name));
			add(objects, RAtomicDouble.class, client.getAtomicDouble("double" + name));
			add(objects, RIdGenerator.class, client.getIdGenerator("ids" + name));
		}

		ExecutorService one = Executors.newSingleThreadExecutor();
		List<Class<?>> classes = new ArrayList<>(objects.keySet());
		Map<String, Integer> refusals = new TreeMap<>();
		int refused = 0, late = 0;
		for (int i = 0; i < calls; i++) {
			Class<?> type = pick(classes);
			Object object = pick(objects.get(type));
			Method method = pick(methods(type));
			Object[] values = Arrays.stream(method.getGenericParameterTypes()).map(t -> value(t.getTypeName())).toArray();
			Future<?> call = one.submit(() -> method.invoke(object, values));
			try {
				call.get(3, TimeUnit.SECONDS);
			} catch (TimeoutException e) {
				late++;
				call.cancel(true);
				System.out.println("late: " + type.getSimpleName() + "." + method.getName());
			} catch (ExecutionException e) {
				refused++;
				Throwable cause = e.getCause() instanceof InvocationTargetException ? e.getCause().getCause() : e.getCause();
				refusals.merge(type.getSimpleName() + "." + method.getName() + ": " + String.valueOf(cause).split("\n")[0], 1, Integer::sum);
			}
		}
		if (args.length > 3) refusals.forEach((text, n) -> System.out.println(n + " " + text));
		System.out.println("calls " + calls + " refused " + refused + " late " + late);
		System.out.println("done");
		System.exit(0);
	}

	static void add(Map<Class<?>, List<Object>> objects, Class<?> type, Object object) {
		objects.computeIfAbsent(type, t -> new ArrayList<>()).add(object);
	}

	static <T> T pick(List<T> list) {
		return list.get(random.nextInt(list.size()));
	}

	static final Map<Class<?>, List<Method>> found = new HashMap<>();

	static List<Method> methods(Class<?> type) {
		return found.computeIfAbsent(type, t -> {
			List<Method> all = new ArrayList<>();
			for (Method m : t.getMethods()) {
				boolean deletes = m.getName().matches("(un)?link|delete|clear.*|rename.*|expire.*|retain.*");
				if (!left.matcher(m.getName()).matches() && !java.lang.reflect.Modifier.isStatic(m.getModifiers()) && Arrays.stream(m.getGenericParameterTypes()).allMatch(p -> value(p.getTypeName()) != null)) {
					all.addAll(Collections.nCopies(deletes ? 1 : 4, m));
				}
			}
			all.sort(Comparator.comparing(Method::toString));
			return all;
		});
	}

	// value returns a random argument of the given type, or null if the program has none.
	static Object value(String type) {
		switch (type.replaceAll("<.*", "")) {
			case "int": case "java.lang.Integer": return random.nextInt(5);
			case "long": case "java.lang.Long": return 1L + random.nextInt(100);
			case "double": case "java.lang.Double": return random.nextInt(40) / 4.0;
			case "boolean": return random.nextBoolean();
			case "java.lang.String": case "java.lang.Object": case "V": case "K": case "E": case "T": return pick(List.of("a", "b", "c", "1", "22", "é"));
			case "java.lang.Number": return random.nextInt(9);
			case "java.util.concurrent.TimeUnit": return TimeUnit.MILLISECONDS;
			case "java.time.Duration": return Duration.ofMillis(1 + random.nextInt(100));
			case "java.time.Instant": return Instant.now().plusMillis(random.nextInt(100));
			case "org.redisson.api.RateType": return RateType.OVERALL;
			case "java.util.Collection": case "java.util.List": case "java.lang.Iterable": return new ArrayList<>(new TreeSet<>(List.of("a", pick(List.of("b", "c")).toString())));
			case "java.util.Set": return new TreeSet<>(Set.of("a", pick(List.of("b", "c")).toString()));
			case "java.util.Map":
				if (type.contains("Double")) return new TreeMap<>(Map.of("a", 1.5, "b", (double) random.nextInt(5)));
				return type.contains("Duration") || type.contains("Instant") ? null : new TreeMap<>(Map.of("a", "1", "b", String.valueOf(random.nextInt(5))));
			case "java.lang.Object[]": case "V[]": case "K[]": case "E[]": case "T[]": return new Object[] {"a", pick(List.of("b", "c"))};
			case "java.lang.String[]": return new String[] {"a", pick(List.of("b", "c")).toString()};
		}
		return null;
	}
}
