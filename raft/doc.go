// Package raft replicates a log between the members of a group. A [Machine] is one replica: it implements Raft with
// pre-votes, reads without log entries, membership changes one member at a time, snapshots, and recovery of replicas
// whose disk has lost data.
//
// The package does no I/O. The caller passes events in (messages, proposals, finished writes, the time) and carries
// out the resulting work: records to save, messages to send, entries to apply. A Machine starts no goroutine and
// reads no clock, and its random numbers come from a seed. Equal inputs therefore give equal outputs. Tests run whole
// clusters in one goroutine, repeat any failure from its seed, and search the states of the code that is shipped.
//
// There are only a few types:
//
//	Machine   one replica; Clone copies it, Hash compares two
//	Boot      the durable state with which a replica starts
//	Input     an event: a message, proposals, reads, a durable Save, a deadline
//	Output    the resulting work, and the next deadline
//	Save      records to be written atomically, numbered by a Seq
//	Message   a message between two replicas
//	Outcome   the result of a proposal, read, change or transfer
//
// # Use
//
//	m := raft.New(options, boot)
//	var out raft.Output
//	for in := range inputs { // first from the network, then from clients, then deadlines
//		m.Step(now(), &in, &out)
//		log.Put(out.Save)                        // write, sync, then step InSaved
//		delay(out.Send)                          // until After is durable
//		machine.Run(out.Apply)                   // then step InApplied
//		answer(out.Done)
//		load(out.Load); snapshots.Do(out.Snap)   // then step InLoaded, InSnap
//		timer.Reset(out.Wake)                    // then step InWake
//	}
//
// The first Step of a machine may be InWake at Boot.Now. Its Output holds the first deadline.
//
// # The caller's duties
//
//  1. Save. Write Saves in the order of their Steps, each completely or not at all. Several may be merged: all
//     records in order, the last Hard and the last Seq. After the sync, report the highest durable Seq. Never report
//     one earlier.
//  2. Send. A message may leave when its After is durable. It may be lost, repeated or overtaken. It points to memory
//     of the machine: encode or copy it before the next Step.
//  3. Apply. Apply the entries of each span in order, skip noop and config entries, and report InApplied.
//     [Machine.Entries] has the newest entries, the log has all. Clients may see the effect of an entry when its
//     proposal is Committed. On a leader, that may be before the entry's Save is durable.
//  4. Wake. When the clock reaches Output.Wake, first step everything that waits in the mailbox, then InWake. After a
//     pause, unread heartbeats would otherwise look like a silent leader. Only InWake checks deadlines.
//  5. Disk errors. Stop the process at a disk error. Do not retry, and do not report the Save.
//  6. Dropped state. A Save with Drop, or with a Reset of Index 0, deletes the state machine's state and files.
//     Report no InApplied or SnapEvent about them afterwards.
//
// The machine keeps the Data of proposals and entries, which must not change any more, and no other memory of an Input.
//
// # Promises
//
//   - A committed entry is the same on all replicas and never changes.
//   - Each proposal, read, change and transfer has exactly one Outcome. After NotExecuted the request is never
//     executed. After Unknown it may or may not be.
//   - A read sees every entry that was committed before the read was asked, even if clocks are wrong. While View.Lease
//     holds, the same is true of the leader's state once it contains the entry View.Commit, if clocks drift by less than
//     Options.LeaseDrift.
//   - No message claims anything that the sender's disk could still lose. See Message for the conditions.
//   - A removed replica cannot disturb the group. Ids are never reused.
//   - A leader without a majority resigns within Options.ElectionMax, plus DiskStall if its disk has stalled lately.
//     A node that returns does not disturb a leader with a majority.
//   - Slow disks alone do not stop a leader's reads. It only hands over to a majority whose disks work: see stall.go.
//   - Every list has a limit. It is documented at its option or constant.
//
// # Roles
//
//	           timeout            a majority would        a majority does
//	Follower ──────────> PreVoting ─────────────> Candidate ─────────────> Leader
//	  ^  ^                  │                        │                       │
//	  │  └─ leader's message┴──── leader's message ──┘                       │
//	  └───────── higher term, or no majority for ElectionMax ────────────────┘
//
//	Vacant ── Append or SnapChunk to an id above the tombstone ──> Learner ── promoted ──> Follower
//	any ── removed ──> Vacant                              any ── broken promise ──> Halted
//
// A Step first checks that a message is for this replica and from a valid sender, then handles it according to the
// role, then advances the commit index, and last collects the Output.
//
// A replica keeps the terms of its log as runs: sequences of entries with one term. A follower that lacks the entry
// before an Append answers with its runs. From them the leader finds the point where the two logs part, in one round
// trip however long they are.
//
// # Lost data
//
// After a power failure under a weak fsync policy, or damage at the end of its log, a replica may have lost entries that
// it had reported as durable. It starts in Tail doubt: it follows the leader, but neither votes nor counts for commits
// until its log has caught up with the leader's. If too many replicas are in doubt to elect a leader, they agree on the
// newest log among them after Options.Unsure. An entry survives this if one of the replicas that answer has it, unless
// the new leader fails before the others have caught up. If one of three voters is in Tail doubt and another one is silent,
// the group waits for the silent one, because only that one may have the missing entries.
//
// A replica that may have lost votes as well, or that has found a contradiction (Evidence), is in Votes doubt and stays
// there. It refuses every request, and the leader reports it as MemberStatus.Lost. The caller must remove it and add a
// new replica on its node.
//
// # The last copy
//
// Raft trusts disks not to forget. If those of a majority are set back, the group loses committed entries, and a
// replica that still has them may have the only copy. With Options.Guards, one rule protects it (mayDelete, in
// custody.go):
//
// A replica sets its state aside (SnapAside) before it is deleted, if it has proof that the group lacks one of its
// committed entries. While that fails, it deletes nothing, and shows View.Held. After a power cut under a weak fsync
// policy, only the entries up to Boot.Synced count.
//
// The proof is a history of terms: see history.go. These are all paths on which a log or a snapshot is deleted or
// overwritten, here and in the packages persist, replica and cluster:
//
//	the group has removed the replica (Gone, or a pulse)   the rule
//	a leader creates a replica with a higher id            the rule
//	a leader's snapshot replaces the log                   the rule; also for an odd replica
//	the group has split without the replica                the rule, with the history of a descendant: InSupersede
//	a contradiction halts the replica                      the state is set aside first, with all entries of the log
//	damage or lost entries halt it                         its files stay until the rule allows its removal
//	its own log has committed its removal                  the group has committed all earlier entries
//	the group has split with the replica (InDrop)          its children on this node have snapshots
//	its own snapshot replaces older ones and segments      the snapshot has their entries
//	a leader overwrites the end of the log                 no committed entry: see agrees and saveCommit
//	a start drops a torn flush, or files without a record  the log has never counted them: see package persist
//	CLUSTER RESET or MEET; appendonly no; --replicated     an operator has asked; the last two write a dump first
//
// A replica cannot tell an entry whose commit it has not stored from one that was never committed. So it loses the
// entries of its last 250 ms before a crash, if the group has all earlier ones. A damaged replica is judged by the
// part of its log that can be read. A halted one cannot set its state aside.
//
// # Different states
//
// InCompare makes the members compare digests of their states. A replica that a majority contradicts is odd: it still
// votes and stores entries, but serves nobody, until InRebuild has replaced its state by a snapshot of the leader.
// Removing it and adding a new one would be simpler, but a group of three could not survive a failure meanwhile.
//
// # Replicas without a disk
//
// With Options.Volatile a replica ends with its process, so it cannot forget a vote. It keeps entries only while another
// replica may lack them. A peer that needs older ones gets a stream: a snapshot that is sent while it is cut, and that
// the leader does not keep. If a majority has ended, which [CanElect] tells, the group can only begin anew: see
// [Restart].
//
// # Limits
//
// The package does not encode messages, know addresses, choose members, interpret commands or remember clients. It
// notices some contradictions of peers that lie (Evidence), but does not survive them. If the only replica that can
// reach a majority has an old log, the group has no leader until the network recovers.
//
// # Design
//
// Every effect names the Save that must be durable first. Other libraries return state, entries and messages together
// and describe the required order in prose. Their users have lost data by getting it wrong: for example, a vote
// request that leaves before the candidate's own entries are durable can elect two leaders in one term. Here one Save
// holds terms, votes and entries, and each message has its After. InSaved names a Save and not an index, so an entry
// that was truncated and written again is not mistaken for the earlier one.
//
// Leases are off by default, because clocks may stop, as those of a paused virtual machine do. A read without a lease
// needs one round of heartbeats, which all waiting reads share. Among two or three voters, a follower's request
// replaces that round for its own reads. Followers can have leases, too: see lease.go.
//
// A leader may serve only a majority at once: see Options.Lag. It withholds the entries itself, instead of letting the network layer delay
// messages, because many entries in one message cost the other followers one Step and one Save.
//
// Three common features are left out. Joint consensus: changes of one member at a time are enough to reach every
// placement, and joint consensus would add a second majority to every rule. Flow control by rates: two unanswered
// messages per peer, while further entries collect for the next one, adapt by themselves. Sleeping groups: they need
// state that two nodes share about which groups sleep, and such schemes fail there.
//
// The file README.md lists the invariants and scenarios that the tests cite, such as raft:I1.
package raft
