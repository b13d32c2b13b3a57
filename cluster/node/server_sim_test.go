package node_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// withClient runs f with a client of a node that stands alone.
func withClient(t *testing.T, f func(t *testing.T, w *nodetest.World, d *nodetest.Direct)) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--shards", "4"}, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		f(t, w, d)
		d.Close()
	})
}

// expectReplies sends commands and compares their replies. Each line has a command, then " => ", and a part of the reply.
func expectReplies(t *testing.T, d *nodetest.Direct, lines string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		command, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		assert.Contains(t, d.Do(strings.Fields(command)...).String(), want, command)
	}
}

func TestUsersKeepToTheirDatabases(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, admin *nodetest.Direct) {
		expectReplies(t, admin, `
			ACL SETUSER app on nopass ~* &* +@all db=3,1 (~shared +get db=2) => +OK
			ACL LIST => user app on nopass ~* &* db=1,3 +@all (~shared resetchannels db=2 -@all +get)
			ACL GETUSER app => "databases" "db=1,3"
			ACL SETUSER app db=1, => Syntax error`)
		d := w.Direct()
		expectReplies(t, d, `
			AUTH app x => +OK
			PING => +PONG
			GET k => -NOPERM No permissions to access database
			DBSIZE => -NOPERM
			SELECT 2 => -NOPERM
			MULTI => +OK
			SELECT 1 => +QUEUED
			SET k v => +QUEUED
			EXEC => [+OK +OK]
			MOVE k 0 => -NOPERM
			COPY k k DB 0 => -NOPERM
			COPY k k DB 3 => :1
			SWAPDB 1 0 => -NOPERM
			FLUSHALL => -NOPERM
			SORT none BY w* => []
			EVAL redis.call('select',3);return(redis.call('get','k')) 0 => "v"
			EVAL redis.call('select',0) 0 => No permissions to access database`)
		d.Close()
		assert.False(t, w.Node.Users().Get("app").ReadsAllKeys(), "SYNC and backups have all databases")
		expectReplies(t, admin, `
			ACL LOG 1 => "reason" "database" "context" "lua" "object" "0"
			INFO stats => acl_access_denied_db:7
			CONFIG RESETSTAT => +OK
			INFO stats => acl_access_denied_db:0`)
	})
}

func TestEntriesOfTheACLLogKeepTheirIDAndFirstTime(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		d.Do("AUTH", "a", "x")
		d.Do("AUTH", "b", "x")
		w.RunFor(time.Second)
		d.Do("AUTH", "b", "x")
		entry := d.Do("ACL", "LOG").List[0].List
		assert.Equal(t, `"entry-id" :1`, entry[14].String()+" "+entry[15].String())
		assert.InDelta(t, 1000, entry[19].Int-entry[17].Int, 100)
		assert.Contains(t, d.Text("INFO", "stats"), "acl_access_denied_auth:3\r\n")
	})
}

func TestFiltersSelectClients(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		a, b := w.Direct(), w.Direct()
		expectReplies(t, a, "CLIENT SETNAME a => +OK\nSELECT 2 => +OK\nCLIENT CAPA redirect other => +OK")
		expectReplies(t, b, "CLIENT SETNAME b => +OK\nCLIENT SETINFO LIB-NAME lib => +OK\nSUBSCRIBE news => :1")
		w.RunFor(3 * time.Second)
		d.Do("CLIENT", "SETNAME", "d")
		selected := map[string]string{
			"NAME a": "a", "NOT-NAME a": "d b", "DB 2": "a", "NOT-DB 2 SKIPME yes": "b", "CAPA r": "a", "FLAGS P": "b", "NOT-FLAGS N": "b", "IDLE 2": "a b",
			"MAXAGE 9": "", "LIB-NAME lib": "b", "NOT-TYPE pubsub NOT-CAPA r": "d", "NOT-USER default": "",
			"NOT-ID " + strconv.FormatInt(a.ID(), 10) + " 999 TYPE normal": "d",
		}
		for _, filters := range slices.Sorted(maps.Keys(selected)) {
			want := selected[filters]
			var names []string
			for field := range strings.FieldsSeq(d.Text(append([]string{"CLIENT", "LIST"}, strings.Fields(filters)...)...)) {
				if name, ok := strings.CutPrefix(field, "name="); ok {
					names = append(names, name)
				}
			}
			assert.Equal(t, want, strings.Join(names, " "), filters)
		}
		expectReplies(t, d, `
			INFO clients => pubsub_clients:1
			CLIENT KILL NOT-IDLE 1 => -ERR syntax error
			CLIENT KILL DB 16 => -ERR DB number should be between 0 and 15
			CLIENT KILL NOT-NAME b => :1`)
		a.Close()
		b.Close()
	})
}

func TestCommandLogHasLargeRequestsAndReplies(t *testing.T) {
	withClient(t, func(t *testing.T, _ *nodetest.World, d *nodetest.Direct) {
		d.Do("CONFIG", "SET", "commandlog-request-larger-than", "200000", "commandlog-reply-larger-than", "200000")
		push := []string{"RPUSH", "list"}
		for range 3000 {
			push = append(push, strings.Repeat("x", 100))
		}
		d.Do(push...)
		d.Do("LRANGE", "list", "0", "10")
		reply := d.Send([]byte("LRANGE list 0 -1\r\n")) // it leaves in parts
		requests, replies := d.Do("COMMANDLOG", "GET", "-1", "large-request").List, d.Do("COMMANDLOG", "GET", "-1", "LARGE-REPLY").List
		require.Len(t, requests, 1)
		require.Len(t, replies, 1)
		assert.EqualValues(t, len(resp.AppendCommandString(nil, push...)), requests[0].List[2].Int)
		assert.EqualValues(t, len(reply), replies[0].List[2].Int)
		expectReplies(t, d, `
			COMMANDLOG RESET large-reply => +OK
			COMMANDLOG LEN large-reply => :0
			COMMANDLOG LEN large-request => :1
			COMMANDLOG LEN other => -ERR type should be`)
	})
}

func TestHotKeysAreMeasuredOnRequest(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			HOTKEYS STOP => nil
			HOTKEYS START METRICS 1 NET COUNT 2 DURATION 5 => +OK
			HOTKEYS RESET => -ERR hotkey tracking session in progress
			SET a bbbb => +OK
			MGET a b => ["bbbb" nil]
			GET c => nil
			HOTKEYS GET => "tracking-active" :1`)
		w.RunFor(6 * time.Second)
		expectReplies(t, d, `
			GET a => "bbbb"
			HOTKEYS GET => "collection-duration-ms" :5000 "total-net-bytes" :107 "by-net-bytes" ["a" :58 "c" :25]]]
			HOTKEYS RESET => +OK`)
		assert.Empty(t, d.Do("HOTKEYS", "GET").List)
	})
}

func TestACancelledDumpIsNoFailure(t *testing.T) {
	withClient(t, func(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			SET k v => +OK
			BGSAVE CANCEL => -ERR Background saving is currently not in progress
			MULTI => +OK
			BGSAVE => +QUEUED
			BGSAVE CANCEL => +QUEUED`)
		release := w.Delay("node", "dump saver")
		expectReplies(t, d, "EXEC => +Background saving cancelled")
		release()
		w.RunFor(time.Second)
		assert.Regexp(t, `(?s)rdb_bgsave_in_progress:0.*rdb_last_bgsave_status:ok.*rdb_saves:0`, d.Text("INFO", "persistence"))
		expectReplies(t, d, "SAVE => +OK")
	})
}

func TestCommandsThatAreLeftOutSayWhy(t *testing.T) {
	withClient(t, func(t *testing.T, _ *nodetest.World, d *nodetest.Direct) {
		expectReplies(t, d, `
			MODULE Load x => -ERR unknown subcommand 'Load': Duva cannot load modules
			MIGRATE h 1 k 0 1 => -ERR unknown command 'MIGRATE': use DUMP and RESTORE
			CLUSTER MIGRATESLOTS => the cluster moves the shards itself
			SHUTDOWN SAFE => -ERR syntax error: SHUTDOWN needs no SAFE
			CLUSTERSCAN 0 => -ERR This instance has cluster support disabled
			CLUSTER FLUSHSLOT 1 => -ERR This instance has cluster support disabled
			ACL SETUSER old -arset -@array -cluster|migrateslots => +OK`)
	})
}
