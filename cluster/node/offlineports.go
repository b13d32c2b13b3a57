package node

import (
	"errors"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/findings"
	"duva/resp"
)

// closedJournal is the Journal of an Offline. It takes no entry.
type closedJournal struct{}

func (closedJournal) Propose(int, uint64, []byte) bool { return false }
func (closedJournal) Complete() bool                   { return true }
func (closedJournal) Filled()                          {}
func (closedJournal) Rewrite() bool                    { return false }
func (closedJournal) Facts() JournalFacts              { return JournalFacts{} }

// noPeers is the Cluster and the Submitter of an Offline. It refuses every request.
type noPeers struct{}

var errOffline = errors.New("ERR the node is offline")

func (noPeers) Propose(int, uint64, []byte) bool              { return false }
func (noPeers) Confirm(int, uint64) bool                      { return false }
func (noPeers) Leased(int, uint64) bool                       { return false }
func (noPeers) Time(now time.Time, _ time.Duration) time.Time { return now }
func (noPeers) Copies() int                                   { return 0 }
func (noPeers) OwnsDefault() bool                             { return false }
func (noPeers) Line(int) Line                                 { return nil }
func (noPeers) Publish(_, _ []byte)                           {}
func (noPeers) Info(string) [][2]string                       { return nil }
func (noPeers) Facts() *findings.Cluster                      { return new(findings.Cluster) }
func (noPeers) Memory() int64                                 { return 0 }
func (noPeers) Obstacle() string                              { return errOffline.Error() }
func (noPeers) Submit(uint64, []byte, bool) (uint64, bool)    { return 0, false }
func (noPeers) Append(_, _ uint64, _ []byte) bool             { return false }
func (noPeers) Decline([20]byte, uint64, End)                 {}
func (noPeers) Committed() uint64                             { return 0 }

func (noPeers) Run(call *cache.Call, _ func() func(func(*resp.Reply))) {
	call.Reply.Error(errOffline.Error())
}

func (noPeers) ChangeUsers(_ func(*acl.Users) (*acl.Users, error), done func(error)) {
	done(errOffline)
}

func (noPeers) ChangeLibraries(_ func(*script.Libraries) (*script.Libraries, error), done func(error)) {
	done(errOffline)
}

func (noPeers) Forward(_ int, _ int8, _ []byte, _ bool, reply func([]byte, bool, error)) func(string) {
	reply(nil, false, errOffline)
	return func(string) {}
}
