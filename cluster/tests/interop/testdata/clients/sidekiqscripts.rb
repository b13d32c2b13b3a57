# This program runs the part of Sidekiq that moves scheduled jobs into their queues.
#
#   ruby sidekiqscripts.rb host port [calls]
require "sidekiq"
require "sidekiq/api"
require "sidekiq/scheduled"

host, port, calls = ARGV
Sidekiq.configure_client { |config| config.redis = {host: host, port: port.to_i} }
Sidekiq.logger.level = Logger::FATAL
random = Random.new(1)

class Job
  include Sidekiq::Worker
end

mover = Sidekiq::Scheduled::Enq.new
(calls || 1000).to_i.times do
  case random.rand(8)
  when 0..3 then Job.perform_in([0.01, 0.05, 100].sample(random: random), random.rand(10), "é")
  when 4, 5 then mover.enqueue_jobs
  when 6 then Sidekiq::ScheduledSet.new.each { |job| break job.delete if random.rand(5) == 0 }
  when 7 then Sidekiq::Queue.new.first&.delete
  end
end
puts "", "done"
