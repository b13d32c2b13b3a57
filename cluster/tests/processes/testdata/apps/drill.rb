# redis-rb in the drill of a sharded cluster: see clientdrill_test.go.
require "redis"

NAME = "redis-rb"
KEYS = Array.new(24) { |i| "#{NAME}:#{i}" }
$stdout.sync = true
counts, heard = Hash.new(0), Hash.new(0)

def say(*words) = $stdout.write("#{words.join(" ")}\n")
def now = (Time.now.to_f * 1000).to_i

c, subscriber = Array.new(2) { Redis.new(cluster: ["redis://#{ARGV[0]}"]) }
Thread.new do
  loop do # the library leaves it to its caller to subscribe again
    subscriber.subscribe(*KEYS) { |on| on.message { |channel, text| heard[channel] = text.to_i } }
  rescue StandardError => e
    say "error", NAME, e.inspect
    sleep 0.4
  end
end
loop do
  began = now
  KEYS.each do |key|
    n = c.incr(key)
    say "wrong", NAME, key if n <= counts[key] || c.get(key).to_i < n
    counts[key] = n
    c.publish(key, began)
  end
  say "round", NAME, began, now, heard.values_at(*KEYS).min
rescue StandardError => e
  say "error", NAME, e.inspect
ensure
  sleep 0.4
end
