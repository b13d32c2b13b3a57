package replica

import (
	"encoding/binary"
	"fmt"
	"slices"

	"duva/persist"
	"duva/raft"
)

// Packages raft and persist do not import each other. This file translates between their types for entries, points,
// doubts and snapshots.

// chainOf computes raft's hash chain of a log, for persist's Options.Chain.
func chainOf(before, index, term uint64, kind persist.EntryKind, sum uint32) uint64 {
	return raft.NextChain(before, &raft.Entry{Index: raft.Index(index), Term: raft.Term(term), Kind: raft.EntryKind(kind), Sum: sum})
}

// saveOf translates a Save. The result shares the data of the entries, which stays until they are applied.
func saveOf(g raft.Group, s *raft.Save) persist.Save { return saveIn(nil, g, s) }

// saveIn is saveOf with an empty list for the entries.
func saveIn(list []persist.Entry, g raft.Group, s *raft.Save) persist.Save {
	if s.Drop {
		return persist.Save{Group: persist.Group(g), Drop: uint64(s.Tombstone)}
	}
	out := persist.Save{Group: persist.Group(g), Sync: s.Sync, Hard: hardOf(&s.Hard)}
	if s.Reset != nil {
		out.Reset = &persist.Reset{Replica: uint64(s.Reset.Self), Point: pointOf(s.Reset)}
		if s.Hard == (raft.Hard{}) { // the first Save of a group, which no Step has made
			out.Hard.Last, out.Hard.Chain = out.Reset.Index, out.Reset.Chain
		}
	}
	if s.Truncate != nil {
		to := uint64(*s.Truncate)
		out.Truncate = &to
	}
	out.Entries = slices.Grow(list, len(s.Entries))
	for i := range s.Entries {
		e := &s.Entries[i]
		out.Entries = append(out.Entries, persist.Entry{Index: uint64(e.Index), Term: uint64(e.Term), Sum: e.Sum, Kind: persist.EntryKind(e.Kind), Data: e.Data})
	}
	if s.Snap != nil {
		out.Snap = snapOf(s.Snap)
	}
	if s.Doubt != nil {
		out.Doubt = &persist.Doubt{Kind: persist.DoubtKind(s.Doubt.Kind), From: uint64(s.Doubt.From), To: uint64(s.Doubt.To), Cause: s.Doubt.Cause}
	}
	return out
}

func hardOf(h *raft.Hard) persist.Hard {
	return persist.Hard{Term: uint64(h.Term), Vote: uint64(h.Vote), Commit: uint64(h.Commit), Last: uint64(h.Last), Chain: h.Chain}
}

func pointOf(p *raft.Point) persist.Point {
	return persist.Point{Index: uint64(p.Index), Term: uint64(p.Term), Chain: p.Chain, Config: raft.AppendConfiguration(nil, p.Config)}
}

// snapOf translates a reference to a snapshot. It stores the fields that persist does not have in Info.
func snapOf(r *raft.SnapRef) *persist.Snap {
	info := binary.LittleEndian.AppendUint64(nil, r.State)
	info = binary.LittleEndian.AppendUint32(info, r.Chunks)
	return &persist.Snap{
		Point: persist.Point{Index: uint64(r.Index), Term: uint64(r.Term), Chain: r.Chain, Config: raft.AppendConfiguration(nil, r.Config)},
		Bytes: r.Bytes, Sum: r.Sum, Info: info,
	}
}

// infoBytes is the length of the Info of snapOf. A history may follow, which releases before 0.6.0 refuse.
const infoBytes = 8 + 4

// appendHistory appends the term and the first index of each run, as differences from those of the run before.
func appendHistory(info []byte, history []raft.Run) []byte {
	var last raft.Run
	for _, r := range history {
		info = binary.AppendUvarint(binary.AppendUvarint(info, uint64(r.Term-last.Term)), uint64(r.First-last.First))
		last = r
	}
	return info
}

// parseHistory reverses appendHistory. The log has checked the bytes, and the machine checks the result.
func parseHistory(b []byte) (history []raft.Run) {
	var last raft.Run
	for {
		terms, n := binary.Uvarint(b)
		entries, m := binary.Uvarint(b[max(n, 0):])
		if n <= 0 || m <= 0 {
			return history
		}
		last, b = raft.Run{Term: last.Term + raft.Term(terms), First: last.First + raft.Index(entries)}, b[n+m:]
		history = append(history, last)
	}
}

// bootOf translates the state of a replica on disk. If the log is in doubt about the replica's votes, it may know only
// the replica's id. Such a replica only reports its doubt, and it must not prevent the node's other groups from
// starting.
func bootOf(st *persist.State) (b raft.Boot, err error) {
	if st == nil {
		return b, nil
	}
	b.Self, b.Tombstone = raft.ReplicaID(st.Replica), raft.ReplicaID(st.Tombstone)
	if st.Replica == 0 {
		return b, nil
	}
	h := &st.Hard
	b.Hard = raft.Hard{Term: raft.Term(h.Term), Vote: raft.ReplicaID(h.Vote), Commit: raft.Index(h.Commit), Last: raft.Index(h.Last), Chain: h.Chain}
	b.Floor = raft.Point{Index: raft.Index(st.Floor.Index), Term: raft.Term(st.Floor.Term), Chain: st.Floor.Chain, Self: b.Self}
	b.Doubt = raft.Doubt{Kind: raft.DoubtKind(st.Doubt.Kind), From: raft.Index(st.Doubt.From), To: raft.Index(st.Doubt.To), Cause: st.Doubt.Cause}
	if b.Floor.Config, err = raft.ParseConfiguration(st.Floor.Config); err != nil && b.Doubt.Kind != raft.Votes {
		return b, fmt.Errorf("group %d, floor %d: %w", st.Group, st.Floor.Index, err)
	}
	for _, r := range st.Runs {
		b.Runs = append(b.Runs, raft.Run{Term: raft.Term(r.Term), First: raft.Index(r.First)})
	}
	if b.Doubt.Kind == raft.Votes && b.Runs == nil && st.LastTerm > st.Floor.Term { // the log has kept only this term
		b.Runs = []raft.Run{{Term: raft.Term(st.LastTerm), First: b.Hard.Last}}
	}
	for _, c := range st.Configs {
		config, err := raft.ParseConfiguration(c.Data)
		if err != nil {
			return b, fmt.Errorf("group %d, configuration %d: %w", st.Group, c.Index, err)
		}
		b.Configs = append(b.Configs, config)
	}
	if st.Snap != nil {
		if b.Snap, err = refOf(st.Snap); err != nil {
			return b, err
		}
		b.History = parseHistory(st.Snap.Info[infoBytes:])
	}
	return b, nil
}

func refOf(s *persist.Snap) (*raft.SnapRef, error) {
	config, err := raft.ParseConfiguration(s.Config)
	if err != nil || len(s.Info) < infoBytes {
		return nil, fmt.Errorf("snapshot %d: configuration %v, %d bytes of info", s.Index, err, len(s.Info))
	}
	return &raft.SnapRef{
		Index: raft.Index(s.Index), Term: raft.Term(s.Term), Chain: s.Chain, Config: config, Bytes: s.Bytes, Sum: s.Sum,
		State: binary.LittleEndian.Uint64(s.Info), Chunks: binary.LittleEndian.Uint32(s.Info[8:]),
	}, nil
}

// entriesOf translates entries that were read from the log.
func entriesOf(es []persist.Entry) []raft.Entry {
	out := make([]raft.Entry, len(es))
	for i := range es {
		e := &es[i]
		out[i] = raft.Entry{Index: raft.Index(e.Index), Term: raft.Term(e.Term), Sum: e.Sum, Kind: raft.EntryKind(e.Kind), Data: e.Data}
	}
	return out
}
