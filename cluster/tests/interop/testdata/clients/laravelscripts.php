<?php
// This program calls Laravel's queue, cache and limiters in random order, so that their scripts find all states.
//
//   php laravelscripts.php host port [calls]
require_once 'Illuminate/Queue/autoload.php';
require_once 'Illuminate/Redis/autoload.php';
require_once 'Illuminate/Cache/autoload.php';

use Illuminate\Cache\RedisStore;
use Illuminate\Container\Container;
use Illuminate\Queue\RedisQueue;
use Illuminate\Redis\Limiters\ConcurrencyLimiter;
use Illuminate\Redis\Limiters\DurationLimiter;
use Illuminate\Redis\RedisManager;

[, $host, $port] = $argv;
$calls = (int) ($argv[3] ?? 1500);
mt_srand(1);
function pick(array $list) { return $list[mt_rand(0, count($list) - 1)]; }

$app = new Container;
$redis = new RedisManager($app, 'phpredis', ['default' => ['host' => $host, 'port' => (int) $port, 'database' => 0]]);
$connection = $redis->connection();
$queue = new RedisQueue($redis, 'default', 'default', 0);
$queue->setContainer($app);
$store = new RedisStore($redis, 'cache:');
$jobs = $locks = [];

$functions = [
    fn () => $queue->push('Job', ['number' => mt_rand(0, 9), 'text' => "é/\"", 'price' => 1.5, 'list' => []]),
    fn () => $queue->push('Job', []),
    fn () => $queue->later(pick([0, 1]), 'Job', ['a' => null]),
    function () use ($queue, &$jobs) { if ($job = $queue->pop()) $jobs[] = $job; },
    function () use ($queue, &$jobs) { if ($job = $queue->pop()) $jobs[] = $job; },
    function () use (&$jobs) { if ($jobs) array_shift($jobs)->delete(); },
    function () use (&$jobs) { if ($jobs) array_shift($jobs)->release(pick([0, 1])); },
    fn () => $queue->size(),
    fn () => mt_rand(0, 30) == 0 && $queue->clear('default'),
    fn () => $store->add(pick(['a', 'b']), pick([1, 'text', [1]]), 1),
    fn () => $store->forget(pick(['a', 'b'])),
    function () use ($store, &$locks) { $locks[] = $lock = $store->lock(pick(['x', 'y']), 1); $lock->get(); },
    function () use (&$locks) { if ($locks) array_shift($locks)->release(); },
    fn () => (new ConcurrencyLimiter($connection, 'funnel', 2, 1))->block(0, fn () => mt_rand(0, 1) ?: throw new Exception('fails')),
    fn () => (new DurationLimiter($connection, pick(['p', 'q']), 3, 1))->acquire(),
    fn () => (new DurationLimiter($connection, pick(['p', 'q']), 3, 1))->tooManyAttempts(),
    fn () => mt_rand(0, 5) == 0 && (new DurationLimiter($connection, pick(['p', 'q']), 3, 1))->clear(),
];
$refused = 0;
for ($i = 0; $i < $calls; $i++) {
    try {
        pick($functions)();
    } catch (Exception $e) {
        $refused++;
    }
}
echo "calls $calls refused $refused\ndone\n";
