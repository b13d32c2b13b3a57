# A program of Redis.pm's user: see clients_live_test.go.
use strict;
use warnings;
use Redis;

my ($host, $port) = @ARGV;
print "version ", Redis->VERSION, "\n";
my $c = Redis->new(server => "$host:$port", name => "redispm", encoding => undef);
$c->select(1);
$c->flushdb;
$c->set("k", "v", "EX", 60);
$c->get("k") eq "v" or die "get";
defined $c->get("none") and die "none";
$c->client_getname eq "redispm" or die "name";

my ($ok, $right) = (0, 0);
for my $i (0 .. 4999) {
    $c->set("key:$i", $i, sub { $ok++ if $_[0] eq "OK" });
    $c->get("key:$i", sub { $right++ if $_[0] eq $i });
}
$c->wait_all_responses;
$ok == 5000 && $right == 5000 or die "pipeline: $ok, $right";
print "pipeline ", $ok + $right, "\n";

my $large = "0123456789" x (1 << 20);
$c->set("large", $large);
$c->get("large") eq $large or die "large";
print "large ", length $large, "\n";
$c->quit;
print "done\n";
