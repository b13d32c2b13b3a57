package cluster

import (
	"errors"
	"slices"
	"time"

	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// The topology has texts that are the same on all nodes: the rules of the users, the libraries of functions, the definitions of search
// indexes, and those of door.go.

const (
	editTime  = 5 * time.Second       // after which a client that changes texts gets an error
	editAgain = 20 * time.Millisecond // between two attempts
)

// roster has the texts of the cluster on this node.
type roster struct {
	users, libraries, door texts
	indexes                indexTexts
	doorAgain              time.Duration // the earliest time of the next proposal for door
	guard                  guard
	edits                  []*edit // changes for which clients wait, at most one for each client. The first one is under way
}

// texts are the users or the libraries.
type texts struct {
	topology.Texts         // the latest version that this node has ever seen: it does not return to an older one
	file           keeping // of the same texts
}

// of returns the texts that entries of a kind change, and their name.
func (r *roster) of(kind topology.Kind) (*texts, string) {
	switch kind {
	case topology.LibrariesEntry:
		return &r.libraries, "libraries"
	case topology.DoorEntry:
		return &r.door, "demands"
	case topology.IndexesEntry:
		return &r.indexes.texts, "indexes"
	}
	return &r.users, "users"
}

// edit is a change of texts.
type edit struct {
	kind    topology.Kind
	changes func(*memberActor) ([]topology.TextChange, error) // that have the effect now
	done    func(error)
	until   time.Duration
	sent    bool // an attempt may have succeeded although its answer is missing
}

func (*edit) toMember() {}

// queueEdit begins a change when all earlier ones on this node have ended.
func (a *memberActor) queueEdit(e *edit) {
	e.until = a.now() + editTime
	a.edits = append(a.edits, e)
	if len(a.edits) == 1 {
		a.edit(e)
	}
}

// edit proposes a change. It computes the new texts from those that this node knows. If the cluster has newer ones, it refuses the
// proposal, and this node computes the texts again.
func (a *memberActor) edit(e *edit) {
	if len(a.edits) == 0 || a.edits[0] != e {
		return // this node has left its cluster: see leaveTexts
	}
	changes, err := e.changes(a)
	if err != nil || len(changes) == 0 {
		a.edited(e, err)
		return
	}
	known, name := a.of(e.kind)
	entry := &topology.Entry{Kind: e.kind, Base: known.Version, Texts: changes}
	if refusal := entry.CheckTexts(); refusal != "" {
		a.edited(e, errors.New(refusal))
		return
	}
	a.submit(entry, func(o editOutcome) {
		switch {
		case o.err == nil && o.refusal == "":
			a.awaitTexts(e.kind, o.version, a.now()+time.Second, func(err error) { a.edited(e, err) })
		case o.refusal != "" && o.version == entry.Base:
			a.edited(e, errors.New(o.refusal))
		case a.now() < e.until:
			e.sent = e.sent || o.err == errUnknown
			a.later(editAgain, func(a *memberActor) { a.edit(e) })
		case e.sent:
			a.edited(e, errors.New("no answer from the cluster: the "+name+" may still change"))
		default:
			a.edited(e, errors.New("the cluster has no leader that could change "+name+"; nothing has changed"))
		}
	})
}

// edited ends a change, and begins the next one.
func (a *memberActor) edited(e *edit, err error) {
	if len(a.edits) == 0 || a.edits[0] != e {
		return
	}
	a.edits = a.edits[1:]
	e.done(err)
	if len(a.edits) > 0 {
		next := a.edits[0]
		a.later(0, func(a *memberActor) { a.edit(next) })
	}
}

// leaveTexts ends all changes, because this node leaves its cluster.
func (a *memberActor) leaveTexts() {
	for _, e := range a.edits {
		_, name := a.of(e.kind)
		e.done(errors.New("no answer from the cluster: the " + name + " may still change"))
	}
	a.edits = nil
	a.leaveUsers()
	a.leaveLibraries()
	a.leaveIndexes()
	a.m.presume(true, true)
}

// editOutcome is the end of a proposal of texts. err is errUnknown if the proposal may still take effect.
type editOutcome struct {
	refusal string
	version raft.Index // of the texts on the leader of the meta group
	err     error
}

// submit proposes an entry with texts, or lets the leader of the meta group do so.
func (a *memberActor) submit(e *topology.Entry, then func(editOutcome)) {
	leader := a.metaLeader()
	if leader == "" {
		a.propose(e, func(refusal string, err error) {
			known, _ := a.of(e.Kind)
			then(editOutcome{refusal, known.Version, err})
		})
		return
	}
	a.ask(leader, question{Kind: askTexts, Entry: topology.AppendEntry(nil, e)}, func(_ peer.Identity, ans answer, err error) {
		switch {
		case err != nil || ans.Reply == noOutcome:
			err = errUnknown
		case ans.Reply != "" || ans.Leader != "":
			err = errors.New(ans.Reply)
		}
		then(editOutcome{ans.Refusal, ans.Version, err})
	})
}

const noOutcome = "noOutcome" // the Reply to askTexts if the entry may still take effect

// answerTexts proposes an entry with texts for another node.
func (a *memberActor) answerTexts(entry []byte, reply func(answer)) {
	e, err := topology.ParseEntry(entry)
	if err != nil || !slices.ContainsFunc(textFiles, func(f textFile) bool { return f.kind == e.Kind }) {
		reply(answer{Refusal: "the change cannot be read: the nodes run different versions"})
		return
	}
	a.propose(&e, func(refusal string, err error) {
		known, _ := a.of(e.Kind)
		ans := answer{Refusal: refusal, Version: known.Version}
		if err == errUnknown {
			ans.Reply = noOutcome
		} else if err != nil {
			ans.Reply = err.Error()
		}
		reply(ans)
	})
}

// awaitTexts calls then when this node has the version of the texts in force and on disk. At the time until, it no longer
// waits for the disk, and then gets an error if the version has not come.
func (a *memberActor) awaitTexts(kind topology.Kind, version raft.Index, until time.Duration, then func(error)) {
	known, name := a.of(kind)
	switch {
	case known.file.version >= version || a.now() >= until && known.Version >= version:
		then(nil)
	case a.now() >= until:
		then(errors.New("the cluster has changed the " + name + ", but this node does not know it yet"))
	default:
		a.later(5*time.Millisecond, func(a *memberActor) { a.awaitTexts(kind, version, until, then) })
	}
}
