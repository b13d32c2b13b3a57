# A Sidekiq worker runs jobs. Some are scheduled, and one fails at first. While it waits for more, all connections are cut. Each job must run.
#
#   ruby sidekiqjobs.rb host port [jobs]
require "redis"
require "sidekiq"

ENV["JOBS"] ||= (ARGV + ["75"]).first(3).join(" ")
HOST, PORT, JOBS = ENV["JOBS"].split
ENV["REDIS_URL"] = "redis://#{HOST}:#{PORT}"

Sidekiq.configure_server { |config| config.average_scheduled_poll_interval = 1 }

class Job
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(number)
    Sidekiq.redis do |r|
      raise "the first attempt fails" if number == 7 && r.incr("attempts") == 1
      r.sadd("ran", number)
    end
  end
end

unless defined?(Sidekiq::CLI)
  server = Redis.new(host: HOST, port: PORT)
  worker = spawn("sidekiq", "-c", "2", "-r", File.expand_path(__FILE__), out: File::NULL, err: File::NULL)
  begin
    sent = 0
    while sent < JOBS.to_i
      25.times do
        sent % 10 == 3 ? Job.perform_in(0.1, sent) : Job.perform_async(sent)
        sent += 1
      end
      until server.scard("ran") == sent && server.call("CLIENT", "LIST").scan(" flags=b ").size == 2
        abort "the worker has ended" if Process.wait(worker, Process::WNOHANG)
        sleep 0.01
      end
      server.client("KILL", "TYPE", "normal", "SKIPME", "yes")
    end
    puts "done"
  ensure
    Process.kill("TERM", worker)
    Process.wait(worker)
  end
end
