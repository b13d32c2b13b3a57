# A program of redis-rb's user in a cluster: see clients_test.go.
require "redis"

def check(right, what)
  abort "wrong: #{what}" unless right
end

# Counts until the result is right, because it can lack the keys of a shard whose lead moves.
def wait_for(wanted, what)
  last = Time.now + 60
  until (n = yield) == wanted
    check(Time.now < last, "#{what} #{n}")
    sleep 0.1
  end
end

c = Redis.new(cluster: ["redis://#{ARGV[0]}"], timeout: 60) # the machine may stop for seconds
1000.times { |i| check(c.set("key:#{i}", i) == "OK", "SET") }
1000.times { |i| check(c.get("key:#{i}") == i.to_s, "GET") }
c.mset("{t}a", 1, "{t}b", 2)
check(c.mget("{t}a", "{t}b") == ["1", "2"], "MGET")
large = "0123456789" * (1 << 20)
c.set("{t}a", large)
check(c.get("{t}a") == large, "large value")
wait_for(1002, "DBSIZE") { c.dbsize }
wait_for(1000, "KEYS") { c.keys("key:*").size }
puts "done"
