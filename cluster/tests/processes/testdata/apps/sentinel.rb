# Sidekiq asks Sentinels for the master, and enqueues and runs jobs until it is killed. Each job adds its number to a set, and prints it.
# A single address is that of a load balancer.
#
#   ruby sentinel.rb key sentinel...
unless defined?(Sidekiq::CLI)
  exec({ "ARGUMENTS" => ARGV.join(",") }, "sidekiq", "-q", ARGV[0], "-r", File.expand_path(__FILE__))
end

KEY, *ADDRESSES = ENV["ARGUMENTS"].split(",")
$stdout.sync = true

class Add
  include Sidekiq::Worker
  sidekiq_options queue: KEY

  def perform(number)
    Sidekiq.redis { |master| master.sadd(KEY, [number]) }
    $stdout.write("wrote #{number}\n")
  end
end

Sidekiq.configure_server do |config|
  sentinels = ADDRESSES.map { |address| address.split(":") }.map { |host, port| { host: host, port: port.to_i } }
  config.redis = sentinels.one? ? { url: "redis://#{ADDRESSES[0]}" } : { url: "redis://mymaster", sentinels: sentinels, role: :master }
  config.logger.level = Logger::ERROR
  config.on(:startup) do
    Thread.new do
      (0..).each do |number|
        sleep 0.02
        Add.perform_async(number)
      rescue Redis::BaseConnectionError => e
        puts e.message
      end
    end
  end
end
