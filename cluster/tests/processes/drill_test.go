//go:build processes

package processes

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
	"duva/resp/proctest"
)

// The drill follows backup.md after the loss of all disks.
func TestProcessesRecoverFromADisaster(t *testing.T) {
	t.Parallel()
	s3, bucket := storetest.StartSeaweed(t), "s3://"+storetest.Bucket
	access := []string{"--s3-endpoint", s3.Endpoint, "--s3-region", s3.Region,
		"--s3-credentials-file", s3.CredentialsFile}
	for name, mode := range map[string][]string{
		"standalone": nil, "replicated": {"--replicated"}, "split": {"--replicated"}, "sharded": {"--shards", "3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			place := bucket + "/" + name
			startEmpty := func(more ...string) *servers {
				settings := slices.Concat(mode, access, more, []string{"--backup-to", place, "--backup-every", "1"})
				if mode == nil {
					return startStandalone(t, settings...)
				}
				s := newServers(t, 3)
				s.startTogether(settings...)
				return s
			}
			s := startEmpty()
			if name == "split" {
				s.order(s.addresses[0], "CLUSTER", "SPLIT")
				s.await(func() bool { return s.shardsInBackup() == 3 }, "the shard does not split")
			}
			shards := s.shardsInBackup()
			s.fillUnderWrites()
			s.killTogether()

			s = startEmpty()
			s.await(func() bool { return strings.Contains(s.reply(0, "INFO", "backup"), "before_loss_file:duva") },
				"the empty successor does not name the backup of its predecessor")
			s.killTogether()

			s = startEmpty("--restore-from", place)
			assert.Equal(t, shards, s.shardsInBackup())
			s.checkDrill()
		})
	}
}

const (
	drillDocuments = 100
	drillDeadline  = "4102444800000"
	drillPassword  = "s3cret"
)

func (s *servers) shardsInBackup() int {
	return strings.Count(string(s.get(0, "/api/backup")), "duva-shard")
}

// fillUnderWrites creates all that checkDrill expects, and waits for its backup while a client writes.
func (s *servers) fillUnderWrites() {
	at := s.addresses[0]
	s.order(at, "MSET", "{pair}a", "0", "{pair}b", "0")
	ctx, stop := context.WithCancel(s.t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	c := proctest.Connect(s.t, "tcp", at)
	writer.Go(func() {
		for n := 1; ctx.Err() == nil; n++ {
			_, _ = c.Do("MSET", "{pair}a", strconv.Itoa(n), "{pair}b", strconv.Itoa(n)) // both or none
		}
	})
	s.fillDrill()
	s.awaitBackup(0, drillDocuments+3)
	assert.NotContains(s.t, string(s.get(0, "/api/backup")), fmt.Sprintf("%x", sha256.Sum256([]byte(drillPassword))))
}

// fillDrill creates all that checkDrill expects, except the pair.
func (s *servers) fillDrill() {
	at := s.addresses[0]
	s.order(at, "ACL", "SETUSER", "app", "on", ">"+drillPassword, "~doc:*", "+@read")
	for _, a := range s.addresses {
		s.order(a, "CONFIG", "SET", "maxmemory-policy", "volatile-ttl")
	}
	s.order(at, "FT.CREATE", "docs", "PREFIX", "1", "doc:", "SCHEMA", "n", "NUMERIC")
	s.reply(0, "FUNCTION", "LOAD", "REPLACE", "#!lua name=lib\nredis.register_function('f', function() return 7 end)")
	for i := range drillDocuments {
		s.order(at, "HMSET", "doc:"+strconv.Itoa(i), "n", strconv.Itoa(i))
	}
	s.order(at, "SET", "session", "x", "PXAT", drillDeadline)
}

func (s *servers) checkDrill() {
	t := s.t
	for i, address := range s.addresses {
		assert.Equal(t, strconv.Itoa(drillDocuments+3), s.reply(i, "DBSIZE"))
		assert.Equal(t, drillDeadline, s.reply(i, "PEXPIRETIME", "session"))
		assert.Equal(t, s.reply(i, "GET", "{pair}a"), s.reply(i, "GET", "{pair}b"))
		assert.Equal(t, "7", s.reply(i, "FCALL", "f", "0"))
		assert.Equal(t, "maxmemory-policy volatile-ttl", s.reply(i, "CONFIG", "GET", "maxmemory-policy"))
		assert.NotContains(t, s.reply(i, "HEALTH", "FINDINGS"), "restore-")
		s.await(func() bool { return s.reply(i, "FT.SEARCH", "docs", "@n:[1 10]", "LIMIT", "0", "0") == "10" },
			"the index is not built")
		app := proctest.Connect(t, "tcp", address)
		_, err := app.Do("AUTH", "app", drillPassword)
		require.NoError(t, err)
		v, _ := app.Do("HGET", "doc:42", "n")
		assert.Equal(t, "42", string(v.Text))
		v, _ = app.Do("GET", "session")
		assert.Contains(t, v.Err(), "NOPERM")
	}
}
