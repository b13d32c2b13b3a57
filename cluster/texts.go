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
// indexes, and those of peerauth.go and settings.go.

const (
	editTime  = 5 * time.Second       // after which a client that changes texts gets an error
	editAgain = 20 * time.Millisecond // between two attempts
)

// roster has the texts of the cluster on this node.
type roster struct {
	users, libraries, door texts
	indexes                indexTexts
	settings               settingTexts
	doorAgain              time.Duration // the earliest time of the next proposal for door
	passwordMark           passwordMark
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
	case topology.SettingsEntry:
		return &r.settings.texts, "settings"
	}
	return &r.users, "users"
}

// edit is a change of texts.
type edit struct {
	kind    topology.Kind
	changes func(*memberActor) ([]topology.TextChange, error) // that have the effect now
	done    func(error)
	until   time.Duration
	current bool   // this node has all texts that the cluster had when the change arrived
	offer   *offer // nil: no entry of the change can take effect
}

// offer is an entry of a change. It takes effect only on its base version of the texts, so it does so once at most,
// however often it is proposed. Its fields Node and Number tell it from the entries of other changes.
type offer struct {
	topology.Entry
	unanswered bool // a proposal may have succeeded although its answer is missing
	applied    bool // this node has seen the entry take effect
	overtaken  bool // this node has seen another entry replace the base version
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

// edit takes the next step of a change. It computes the new texts from those that this node knows. If the cluster has
// newer ones, it refuses the entry, and this node computes the texts again: but only if it is certain that the newer
// ones are not the effect of that entry.
func (a *memberActor) edit(e *edit) {
	if len(a.edits) == 0 || a.edits[0] != e {
		return // this node has left its cluster: see leaveTexts
	}
	known, name := a.of(e.kind)
	open := e.offer != nil && e.offer.unanswered && !e.offer.overtaken
	switch {
	case open && e.offer.applied:
		a.completeEdit(e, known.Version)
	case open && a.now() >= e.until:
		a.edited(e, errMayChange(name))
	case open:
		a.proposeOffer(e)
	case a.now() >= e.until:
		a.edited(e, errors.New("the cluster has no leader that could change "+name+"; nothing has changed"))
	default:
		a.computeOffer(e)
	}
}

func errMayChange(name string) error {
	return errors.New("UNKNOWN no answer from the cluster: the " + name + " may still change")
}

func (a *memberActor) editLater(e *edit) { a.later(editAgain, func(a *memberActor) { a.edit(e) }) }

// computeOffer computes the entry of a change, and proposes it. If the change fails or needs no entry, the reason may
// be that this node has old texts. So it reads the meta group before it says so.
func (a *memberActor) computeOffer(e *edit) {
	e.offer = nil
	changes, err := e.changes(a)
	if err != nil || len(changes) == 0 {
		if e.current {
			a.edited(e, err)
			return
		}
		a.readMeta(func(err error) {
			if err != nil {
				a.editLater(e)
				return
			}
			e.current = true
			a.edit(e)
		})
		return
	}
	known, _ := a.of(e.kind)
	e.offer = &offer{Entry: topology.Entry{
		Kind: e.kind, Base: known.Version, Texts: changes,
		Node: topology.Member{ID: a.self()}, Number: int(int32(a.m.sys.Uint64())),
	}}
	refusal := e.offer.CheckTexts()
	if refusal != "" {
		a.edited(e, errors.New(refusal))
		return
	}
	a.proposeOffer(e)
}

// proposeOffer proposes the entry of a change.
func (a *memberActor) proposeOffer(e *edit) {
	a.submit(&e.offer.Entry, func(o editOutcome) {
		switch {
		case o.err == nil && o.refusal == "":
			a.completeEdit(e, o.version)
		case o.refusal != "" && o.version == e.offer.Base && !e.offer.unanswered:
			a.edited(e, errors.New(o.refusal))
		case o.err == nil && o.version > e.offer.Base:
			// Each refused offer is one more entry that this node must receive, perhaps behind a snapshot.
			a.awaitTexts(e.kind, o.version, a.now()+time.Second, func(error) { a.editLater(e) })
		default:
			e.offer.unanswered = e.offer.unanswered || o.err == errUnknown
			a.editLater(e)
		}
	})
}

// settleOffer compares an entry that the topology has accepted with that of the change under way. changed reports
// whether the entry has made a new version of texts.
func (r *roster) settleOffer(e *topology.Entry, changed bool) {
	if len(r.edits) == 0 || r.edits[0].offer == nil {
		return
	}
	switch o := r.edits[0].offer; {
	case e.Kind != o.Kind || e.Base != o.Base || o.applied:
	case e.Node.ID == o.Node.ID && e.Number == o.Number:
		o.applied = true
	case changed:
		o.overtaken = true
	}
}

// completeEdit ends a change that has taken effect, as soon as this node has that version of the texts.
func (a *memberActor) completeEdit(e *edit, version raft.Index) {
	for _, waiting := range a.edits {
		waiting.until = max(waiting.until, a.now()+editTime) // the cluster works, however long the queue is
	}
	a.awaitTexts(e.kind, version, a.now()+time.Second, func(err error) { a.edited(e, err) })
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
		e.done(errMayChange(name))
	}
	a.edits = nil
	a.leaveUsers()
	a.leaveLibraries()
	a.m.Node.SetIndexes(nil)
	a.settings.leave(a.m)
	a.restore.leave(a.m.Node)
	a.m.presumeDemands(true, true)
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
		then(errors.New("UNKNOWN the cluster has changed the " + name + ", but this node does not know it yet"))
	default:
		a.later(5*time.Millisecond, func(a *memberActor) { a.awaitTexts(kind, version, until, then) })
	}
}
