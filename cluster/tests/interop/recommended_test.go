package interop

import "duva/cluster/tests/testnode"

// recommended leaves some tests of each subject to the defaults.
var recommended = testnode.Recommend(
	"Import(UnderWrites|CopiesARunning|Continues)", "ARunningRedisMoves", "RedisCliTakesABackup",
	"RedisLoadsOurDumps", "KillAndRestart", "AKilledProcessLosesNoWrite",
	"Writes(Behind|Through|AreRows)", "AWrit", "TheCacheHasTheRows", "ASearchFindsChangedRows", "FollowDeletes",
	"PostgresRowsAreKeys", "OriginFill", "ChangesIn", "KeysOfARedisServer",
	"RealClients/(go-redis|redis-py|node-redis|phpredis|django-redis|RQ|BullMQ)",
)
