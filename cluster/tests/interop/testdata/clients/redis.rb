# A program of redis-rb's user: see clients_live_test.go.
require "redis"

def check(ok, what) = ok || abort("error #{what}")

host, port = ARGV
puts "version #{Redis::VERSION}"
c = Redis.new(host: host, port: port.to_i, db: 1, id: "redisrb", timeout: 60)
c.flushdb
check(c.set("k", "v", ex: 60) == "OK" && c.get("k") == "v" && c.get("none").nil?, "get")

replies = c.pipelined { |p| 5000.times { |i| p.set("key:#{i}", i); p.get("key:#{i}") } }
replies.each_with_index { |v, i| check(v == (i.odd? ? (i / 2).to_s : "OK"), "reply #{i}") }
puts "pipeline #{replies.length}"

large = "0123456789" * (1 << 20)
c.set("large", large)
check(c.get("large") == large, "large")
puts "large #{large.length}"
c.close
puts "done"
