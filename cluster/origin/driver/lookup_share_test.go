package driver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/driver/lookups"
	"duva/config"
)

// sharer is the reporter of one node, and its lookups.Peers.
type sharer struct {
	reporter
	db   echo
	role lookups.Role
	to   *sharer
}

func newSharers() (runner, receiver *sharer) {
	receiver = &sharer{role: lookups.Receiver}
	runner = &sharer{role: lookups.Runner, to: receiver}
	for _, s := range []*sharer{runner, receiver} {
		s.db.times, s.reporter = 1, reporter{origin: new(Origin), source: &s.db, sharing: &sharing{server: "primary"}}
		s.origin.ShareLookups(s)
		s.origin.exchange.timeout = 0
	}
	return runner, receiver
}

func (s *sharer) Role() lookups.Role     { return s.role }
func (s *sharer) Send(r *lookups.Result) { s.to.origin.ReceiveLookup(r) }

// find resolves a commit with a row for each letter, and returns the letters of its keys, or "all".
func (s *sharer) find(t *testing.T, stamp uint64, letters string) (keys string) {
	var changed []changes.Change
	for _, letter := range []byte(letters) {
		changed = append(changed, changes.Change{Stamp: stamp, Values: [][]byte{{letter}}})
	}
	stars, all, err := s.resolve(new(config.Dependency), changed)
	assert.NoError(t, err)
	if all {
		return "all"
	}
	for _, row := range distinct(stars) {
		keys += string(row[0])
	}
	return keys
}

func TestAReceiverWaitsForTheResultsOfTheRunner(t *testing.T) {
	runner, receiver := newSharers()
	receiver.origin.exchange.timeout = time.Hour
	keys := make(chan string)
	go func() { keys <- receiver.find(t, 1, "abba") }()
	require.Equal(t, "ab", runner.find(t, 1, "a")+runner.find(t, 1, "b"))
	assert.Equal(t, "ab", <-keys)
	assert.EqualValues(t, 1, receiver.origin.lookups.Load(), "a Sync must follow the chain")

	runner.db.times = MaxResults + 1
	assert.Equal(t, "allall", runner.find(t, 2, "a")+receiver.find(t, 2, "a"))
	assert.Empty(t, receiver.db.calls)
}

func TestAReceiverRunsTheLookupsThatDoNotArrive(t *testing.T) {
	runner, receiver := newSharers()
	runner.find(t, 1, "a")
	assert.Equal(t, "ab", receiver.find(t, 1, "ab"))
	assert.Equal(t, []int{1}, receiver.db.calls)
	assert.NotZero(t, receiver.sharing.resumes)
}

func TestAResultServesOnlyItsOwnCommit(t *testing.T) {
	for name, tt := range map[string]struct {
		sent, wanted uint64
		prepare      func(*sharer)
	}{
		"a later commit":   {1, 2, func(*sharer) {}},
		"no stamp":         {0, 0, func(*sharer) {}},
		"another server":   {1, 1, func(s *sharer) { s.sharing.server = "promoted" }},
		"another line":     {1, 1, func(s *sharer) { s.origin.Settings.Pattern = "other:*" }},
		"a new connection": {1, 1, func(s *sharer) { s.origin.beginSharing() }},
	} {
		runner, receiver := newSharers()
		runner.db.times = 0
		runner.find(t, tt.sent, "a")
		tt.prepare(receiver)
		assert.Equal(t, "a", receiver.find(t, tt.wanted, "a"), name)
	}
}
