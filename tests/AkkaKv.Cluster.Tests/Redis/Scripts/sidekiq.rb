# A Sidekiq server that enqueues jobs of 1.2 MB. Each fails once, waits in the set of retries, and must then arrive unchanged.
require "digest"
require "securerandom"

JOBS = 3
FINISHED = Queue.new
Sidekiq.options[:poll_interval_average] = 0.5

class LargeJob
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(digest, payload)
    raise "the first attempt fails" if Sidekiq.redis { |redis| redis.incr("attempts:#{digest}") } == 1

    FINISHED << (Digest::SHA256.hexdigest(payload) == digest)
  end
end

Sidekiq.configure_server do |config|
  config.error_handlers.replace([proc { |error| puts error.message }])
  config.on(:startup) do
    Array.new(JOBS) { SecureRandom.hex(600_000) }.each { |payload| LargeJob.perform_async(Digest::SHA256.hexdigest(payload), payload) }
    Thread.new do
      puts "#{Array.new(JOBS) { FINISHED.pop }.count(true)} jobs were retried whole"
      $stdout.flush
      exit!(0)
    end
  end
end
