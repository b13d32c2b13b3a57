<?php // A program of phpredis's user: see clients_live_test.go.
function check($ok, $what) { if (!$ok) { echo "error $what\n"; exit(1); } }

[, $host, $port] = $argv;
echo "version ", phpversion("redis"), "\n";
$c = new Redis();
$c->connect($host, (int)$port);
$c->select(1);
$c->flushDB();
check($c->set("k", "v", ["ex" => 60]) === true, "set");
check($c->get("k") === "v" && $c->get("none") === false, "get");
check($c->client("setname", "phpredis") && $c->client("getname") === "phpredis", "name");

$p = $c->multi(Redis::PIPELINE);
for ($i = 0; $i < 5000; $i++) { $p->set("key:$i", $i); $p->get("key:$i"); }
$replies = $p->exec();
foreach ($replies as $i => $v) { check($i % 2 ? $v === (string)intdiv($i, 2) : $v === true, "reply $i"); }
echo "pipeline ", count($replies), "\n";

$large = str_repeat("0123456789", 1 << 20);
$c->set("large", $large);
check($c->get("large") === $large, "large");
echo "large ", strlen($large), "\n";
$c->close();
echo "done\n";
