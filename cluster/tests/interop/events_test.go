//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// eventLines has the commands whose events are compared. Keys that expire do so by their commands, not by the clock.
const eventLines = `SET a 1; SET a 2 EX 100; SET a 3 NX; SETNX a 1; SETNX b 1; SETEX a 100 v; PSETEX a 100000 v; GETSET a 5; MSET a 1 c 2 d 3; MSETNX a 1 x 2; MSETNX e 1 f 2
	INCR a; DECR a; INCRBY a 5; DECRBY a 5; INCRBYFLOAT a 1.5; APPEND a x; APPEND g x; SETRANGE a 1 y; SETRANGE a 1 ; SETRANGE none 1 ; GETDEL a; GETDEL a; GET a; MGET a b a
	GETEX b; GETEX b EX 100; GETEX b PERSIST; GETEX b PERSIST; GETEX b PXAT 1; EXPIRE c 100; EXPIRE c 100 NX; PEXPIRE c 100000; EXPIREAT c 99999999999; PEXPIREAT c 9999999999999; PERSIST c; PERSIST c; EXPIRE c -1; EXPIRE none 5
	SET h 1 KEEPTTL; SET h 1 GET; TTL none; EXISTS none; TYPE none; OBJECT ENCODING none; TOUCH none; STRLEN none; GETRANGE none 0 1
	RENAME d d2; RENAME d2 d2; RENAMENX d2 e; RENAMENX d2 d3; COPY d3 d4; COPY d3 d4; COPY d3 d4 REPLACE; COPY d3 d4 DB 3; MOVE d3 4; MOVE d3 4; DEL d4 d4 none; UNLINK e; DEL f g h x
	MULTI; SET b 1; SET a 1; MSET d 1 a 1; INCR c; DEL a b c d; SET a 2; EXEC; GET a
	SET b 1; SET d 1; RENAME b d; COPY d b; RPUSH l 1 2 3; LPUSH l 4; RENAME l l2; COPY l2 b REPLACE; LPOP l2; RPOP l2 9; LPOP l2; LLEN l2; LRANGE b 0 1
	RPUSH l 1 2 3; LPUSHX l 0; RPUSHX l 4; RPUSHX none 1; LINSERT l BEFORE 2 x; LINSERT l BEFORE none x; LSET l 0 y; LSET l 9 y; LREM l 0 y; LREM l 0 none; LTRIM l 0 3; LMOVE l m LEFT RIGHT; RPOPLPUSH l l
	LPOS l 1; LINDEX l 0; LMPOP 2 none l LEFT COUNT 2; RPOPLPUSH l m; RPOPLPUSH l m; LMOVE m m LEFT RIGHT; LTRIM m 0 -1; LTRIM m 1 0; LTRIM m 1 0; RPUSH m a a; LREM m 0 a; RPUSH m a; LMOVE m m LEFT LEFT; LMPOP 1 m RIGHT
	DEL l l2 m; RPUSH l a b c d e f g; LPUSHX l x; RPUSHX l y; RPUSHX none y; LINSERT l BEFORE a n; LINSERT l AFTER zz n; LSET l 0 q; LREM l 0 q; LREM l 0 zz; LTRIM l 0 100; LTRIM l 0 6; LMOVE l m LEFT RIGHT; LMOVE l m RIGHT LEFT
	LMOVE l l LEFT RIGHT; RPOPLPUSH l m; RPOPLPUSH m m; LMPOP 2 none l LEFT; LMPOP 1 l RIGHT COUNT 2; LMPOP 2 l m RIGHT COUNT 10; LTRIM m 5 1; LREM m 0 g; LMOVE m none LEFT LEFT
	DEL h s; HSET h a 1 b 2; HSET h a 1; HMSET h a 2; HSETNX h a 1; HSETNX h c 1; HINCRBY h c 2; HINCRBYFLOAT h c 1.5; HDEL h x; HDEL h a; HDEL h b c; HGET h a
	SADD s a b c; SADD s a; SREM s x; SREM s a; SMOVE s s2 b; SMOVE s s2 x; SMOVE s s b; SADD s b; SMOVE s s2 b; SUNIONSTORE u s s2; SUNIONSTORE u s s2; SINTERSTORE u s s2; SDIFFSTORE u u u; SMEMBERS s; SPOP s 5; SPOP s; SCARD s; SPOP s2
	DEL z; ZADD z 1 a 2 b 3 c; ZADD z 1 a; ZADD z 2 a; ZADD z INCR 1 a; ZADD z INCR 0 a; ZINCRBY z 1 a; ZREM z x; ZREM z b; ZRANGESTORE y z 0 1; ZRANGESTORE y z 5 6; ZUNIONSTORE y 2 z z; ZINTERSTORE y 1 z
	ZDIFFSTORE y 2 z z; ZPOPMIN z; ZADD z 1 a 2 b 3 c 4 d 5 e 6 f; ZMPOP 1 z MAX; ZPOPMAX z 2; ZREMRANGEBYRANK z 0 0; ZREMRANGEBYSCORE z 2 2; ZREMRANGEBYLEX z - +; ZADD z 1 a; ZMPOP 2 none z MIN COUNT 5; ZPOPMIN z; ZSCORE z a
	DEL b c; SETBIT b 1 1; SETBIT b 1 1; SETBIT b 1 0; GETBIT b 1; GETBIT none 1; BITCOUNT b; BITCOUNT none; BITPOS none 1; BITOP NOT c b; BITOP AND c none none2; BITOP OR c none; BITFIELD b GET u8 0; BITFIELD b SET u8 0 1
	BITFIELD b SET u8 0 1; BITFIELD b INCRBY u8 0 1 INCRBY u8 8 1; BITFIELD b OVERFLOW FAIL SET u8 0 999; BITFIELD b OVERFLOW FAIL SET u8 80 999; BITFIELD c OVERFLOW FAIL SET u8 0 999; BITFIELD_RO none GET u8 0
	DEL p q; PFADD p; PFADD p; PFADD p a; PFADD p a; PFCOUNT p; PFCOUNT p none; PFCOUNT none; PFMERGE q p; PFMERGE q none; PFDEBUG ENCODING q
	DEL p q n; GEOADD p 1 1 a 2 2 b; GEOADD p 1 1 a; GEOADD p 1 2 a; GEORADIUS p 1 1 500 km; GEORADIUS p 1 1 500 km STORE q; GEORADIUS p 50 50 1 km STORE q; GEORADIUS p 50 50 1 km STORE q
	GEORADIUSBYMEMBER p a 500 km STOREDIST q; GEOSEARCHSTORE q p FROMMEMBER a BYRADIUS 500 km; GEOSEARCHSTORE q none FROMMEMBER a BYRADIUS 500 km; GEOPOS none a; GEODIST none a b; GEOSEARCH none FROMMEMBER a BYRADIUS 1 m
	RPUSH n 2 1; SORT n; SORT n STORE q; SORT n LIMIT 5 1 STORE q; SORT n BY w_* GET w_*; SORT n BY w_* STORE q; SORT none; SORT none STORE q; SORT n STORE n
	SET a 1; SET a 2 IFEQ 1; SET a 3 IFEQ 1; SET a 1 PXAT 1; SET a 1 PXAT 1; MSETEX 2 a 1 b 2 EX 100; MSETEX 1 a 1 NX; MSETEX 1 n 1 KEEPTTL; DIGEST none; DELEX a IFNE 1; DELEX a IFEQ 1; DELEX a IFEQ 1; DELEX b
	INCREX a; INCREX a EX 100; INCREX a EX 100 ENX; INCREX a UBOUND 0; INCREX a UBOUND 0 SATURATE PERSIST; INCREX a BYFLOAT 0.5; INCREX a BYFLOAT 1 PXAT 1; SADD a x; RENAME n a; SADD t x; SUNIONSTORE a t; BITOP ONE t c
	SET s v; RESTORE s 0 x; FLUSHDB; FLUSHALL; SET s v; SWAPDB 0 5; SELECT 5; DEL s; SELECT 0`

// eventTalk returns each command with the events that it has caused.
func eventTalk(dial func() *testClient, letters string) (all []string) {
	c, s, beside := dial(), dial(), dialSameNode(dial)
	c.do("CONFIG", "SET", "notify-keyspace-events", letters)
	s.do("PSUBSCRIBE", "*")
	queued := false
	for line := range strings.SplitSeq(strings.ReplaceAll(eventLines, "\n\t", "; "), "; ") {
		c.do(strings.Split(line, " ")...)
		all = append(all, line)
		queued = line == "MULTI" || queued && line != "EXEC"
		if !queued {
			beside.do("DBSIZE") // after a read, the subscriber's node has applied the write
			beside.do("PUBLISH", "end", "")
		}
		for !queued {
			m := s.read()
			if strings.HasPrefix(m, "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$3\r\nend\r\n") {
				break
			}
			all = append(all, strings.ReplaceAll(strings.TrimPrefix(m, "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n"), "\r\n", " "))
		}
	}
	return all
}

func TestEventsAreThoseOfRedis(t *testing.T) { // conv:P1
	redis := startRedis(t)
	n := startCompared(t, "unix")
	for _, letters := range []string{"KEAmn", "EAnoc", "K$", "Ex", "Eg", "A", ""} {
		if balanced { // only the node of a read publishes its miss
			letters = strings.ReplaceAll(letters, "m", "")
		}
		want := eventTalk(func() *testClient { return dial(t, "unix", redis) }, letters)
		assert.Equal(t, want, eventTalk(n.dial, letters), letters)
	}
}
