package importio

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/cluster/internal/outbound"
	"duva/resp"
)

const (
	laneBytes = 64 << 10 // bytes of commands that may wait in a lane before the import waits
	laneJobs  = 256      // commands, likewise; each is also the limit for commands without a reply
	laneAgain = 100 * time.Millisecond

	// wideLane multiplies these limits for the pieces of a large key, which cannot use several stripes. A round of them
	// then about fills a log entry. Only one such key is on its way at a time.
	wideLane = 16
)

// lane carries commands in pipelines to the server that runs them: the leader of a shard, or this server if it stands alone. If
// another node takes the lead, the lane connects to that one and sends the commands again that were refused.
//
// A connection can end while commands have no reply yet. It is unknown then whether they took effect, so FINISH copies their keys.
type lane struct {
	m     *importing
	shard int

	mu    sync.Mutex
	moved sync.Cond // any of the following fields has changed
	next  []laneJob // commands that are not sent yet
	out   []byte    // their bytes
	db    int       // that they have selected; -1: none
	sent  []laneJob // commands without a reply, the oldest first
	again []laneJob // older ones that were refused, because the server does not lead the shard
	lost  bool      // the connection has ended
	ended bool      // the import has ended

	sentBytes int // of sent
	lastBytes int // of the last write; the next one probably needs as many

	wide bool // of the last job

	children []*lane // that have taken over: see lanesplit.go
}

// laneJob is a command on its way.
type laneJob struct {
	db      int
	offset  int64  // the stream is applied up to here while the command runs
	queued  int64  // when it entered the lane, as a Unix time in milliseconds
	checks  bool   // it must find nothing: see checkAbsent
	selects bool   // it is a SELECT for the following jobs
	slot    int    // of its keys, once it has been refused
	command []byte // in the form of resp.AppendCommand

	standsFor []byte // the command whose result this job's reply is, if that is another one: see putParts

	wide   bool                             // see wideLane
	result func(number int64, fault string) // handles the reply under importing.mu, unless it is nil
	number int64                            // in the reply
}

// dialLeader connects to the leader of a shard.
func (m *importing) dialLeader(shard int) (*outbound.RedisConn, error) {
	nc, err := m.srv.Dial(m.running, shard)
	if err != nil {
		return nil, err
	}
	address, _ := m.srv.Node.Leader(shard)
	return &outbound.RedisConn{Conn: outbound.NewConn(m.running, nc), Name: cmp.Or(address, "this server")}, nil
}

// newLane returns the lane for a shard.
func (m *importing) newLane(shard int) *lane {
	l := &lane{m: m, shard: shard, db: -1}
	l.moved.L = &l.mu
	return l
}

func (l *lane) start() {
	context.AfterFunc(l.m.running, func() { l.change(func() { l.ended = true }) })
	l.m.srv.Group.Go(l.run)
}

func (l *lane) change(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
	l.moved.Broadcast()
}

// put adds a command for a job without one. It waits while too many wait.
func (l *lane) put(job laneJob, args [][]byte) error {
	if parts := l.m.srv.Node.InParts(args); parts != nil && job.standsFor == nil {
		return l.putParts(job, args, parts)
	}
	for {
		child, err := l.offer(job, args)
		if child == nil {
			return err
		}
		l = child
	}
}

// offer is put for a command of any length. If the lane has handed over, it returns the child to ask instead.
func (l *lane) offer(job laneJob, args [][]byte) (child *lane, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.ended && l.exceeds(len(l.next), len(l.out)) {
		l.moved.Wait()
	}
	if l.ended {
		return nil, context.Canceled
	}
	if l.children != nil {
		return l.childFor(args), nil
	}
	job.queued, l.wide = l.m.srv.Node.Now(), job.wide
	l.enqueue(job, args)
	if l.sendable() {
		l.moved.Broadcast()
	}
	return nil, nil
}

// enqueue adds a command, after a SELECT if it needs one.
func (l *lane) enqueue(job laneJob, args [][]byte) {
	if job.db != l.db {
		l.db = job.db
		l.add(job.selection(), [][]byte{[]byte("SELECT"), strconv.AppendInt(nil, int64(job.db), 10)})
	}
	l.add(job, args)
}

// selection returns the job that selects the database of j, without its command.
func (j *laneJob) selection() laneJob {
	return laneJob{db: j.db, offset: j.offset, queued: j.queued, checks: j.checks, selects: true}
}

func (l *lane) add(job laneJob, args [][]byte) {
	if l.out == nil {
		l.out = make([]byte, 0, min(l.lastBytes, 2*laneBytes)*17/16)
	}
	from := len(l.out)
	l.out = resp.AppendCommand(l.out, args...)
	job.command = l.out[from:]
	l.next = append(l.next, job)
}

// run connects the lane, and connects it again until the import ends.
func (l *lane) run() {
	for !l.handOver() {
		c, err := l.m.dialLeader(l.shard)
		if err != nil {
			if !outbound.Sleep(l.m.running, laneAgain) {
				return
			}
			continue
		}
		l.change(func() { l.sent, l.again = selecting(l.again), nil }) // before the connection can end
		l.m.srv.Group.Go(func() { l.read(c) })
		l.write(c)
		_ = c.Close()
		l.mu.Lock()
		for !l.lost {
			l.moved.Wait()
		}
		l.lost = false
		ended := l.ended
		l.mu.Unlock()
		if ended {
			return
		}
	}
}

// selecting returns jobs for a new connection, with a SELECT wherever their database changes.
func selecting(jobs []laneJob) (all []laneJob) {
	db := 0
	for _, job := range jobs {
		if job.db != db {
			db = job.db
			selection := job.selection()
			selection.command = resp.AppendCommandString(nil, "SELECT", strconv.Itoa(db))
			all = append(all, selection)
		}
		all = append(all, job)
	}
	return all
}

// write sends the commands until the connection ends, or until all have replies after some were refused.
func (l *lane) write(c *outbound.RedisConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []byte
	for _, job := range l.sent { // refused on the last connection
		out = append(out, job.command...)
	}
	l.sentBytes = len(out)
	for !l.lost && !l.ended {
		switch {
		case len(l.again) > 0:
			if len(l.sent) == 0 {
				return
			}
			l.moved.Wait()
			continue
		case len(out) > 0:
		case !l.sendable():
			l.moved.Wait()
			continue
		default:
			l.sent = append(l.sent, l.next...)
			l.sentBytes, l.lastBytes = l.sentBytes+len(l.out), len(l.out)
			out = l.out   // the jobs keep this memory
			clear(l.next) // otherwise each old job would keep its buffer
			l.next, l.out, l.db = l.next[:0], nil, -1
			l.moved.Broadcast()
		}
		l.mu.Unlock()
		_, err := c.Write(out)
		l.mu.Lock()
		if out = nil; err != nil {
			return
		}
	}
}

// sendable reports whether the next commands should be sent now. While earlier ones lack replies, a few wait for more,
// which saves system calls. The caller holds l.mu.
func (l *lane) sendable() bool {
	if len(l.sent) == 0 {
		return len(l.next) > 0
	}
	many := l.exceeds(2*len(l.next), 2*len(l.out))
	return many && !l.exceeds(len(l.sent), l.sentBytes)
}

// exceeds reports whether so many commands or bytes reach a limit of the lane. The caller holds l.mu.
func (l *lane) exceeds(jobs, bytes int) bool {
	if l.wide {
		jobs, bytes = jobs/wideLane, bytes/wideLane
	}
	return jobs >= laneJobs || bytes >= laneBytes
}

// errLaneLost is recorded for commands whose reply was lost.
const errLaneLost = "the connection was lost before the reply"

// read handles the replies until the connection ends.
func (l *lane) read(c *outbound.RedisConn) {
	for {
		v, err := c.Reply()
		l.mu.Lock()
		sent, again := l.sent, l.again
		l.mu.Unlock()
		if err != nil || len(sent) == 0 {
			for _, job := range sent {
				l.m.replied(&job, errLaneLost)
			}
			l.change(func() { l.sent, l.lost = nil, true })
			outbound.Signal(l.m.moved)
			return
		}
		// A job stays in the lane until its result is recorded: see importing.appliedLocked.
		job, fault := sent[0], v.Err()
		job.number = v.Int
		moved := strings.HasPrefix(fault, "MOVED ")
		if moved {
			job.slot = l.m.slotOf(job.args())
		}
		// No child can run the FLUSHALL of a single shard.
		if moved && (job.slot != anySlot || l.shard < l.m.target.Shards) {
			again = append(again, job)
		} else {
			again = l.overtake(again, &job)
			if !job.checks || fault != "" || v.Int > 0 {
				l.m.replied(&job, fault)
			}
		}
		l.mu.Lock()
		l.sent[0] = laneJob{}
		l.sentBytes -= len(job.command)
		l.sent, l.again = l.sent[1:], again
		if len(l.sent) == 0 || l.sendable() {
			l.moved.Broadcast()
		}
		l.mu.Unlock()
		if len(c.In) == 0 { // otherwise another reply follows at once
			outbound.Signal(l.m.moved)
		}
	}
}

// oldest returns the offset of the oldest command that has not taken effect.
func (l *lane) oldest() (offset int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, jobs := range [][]laneJob{l.again, l.sent, l.next} {
		if len(jobs) > 0 {
			return jobs[0].offset, true
		}
	}
	for _, child := range l.children {
		at, busy := child.oldest()
		if busy && (!ok || at < offset) {
			offset, ok = at, true
		}
	}
	return offset, ok
}

// keptArgument is the length up to which the arguments of a command in parts stay for importing.replied, which needs keys, options
// and deadlines.
const keptArgument = 64

// noEffect stands for a part: if it fails, so does the command that joins the parts.
var noEffect = resp.AppendCommandString(nil, "PING")

// putParts is put for a command that is too long.
func (l *lane) putParts(job laneJob, args [][]byte, parts [][][]byte) error {
	short := append([][]byte{}, args...)
	for i := 2; i < len(short); i++ {
		short[i] = short[i][:min(len(short[i]), keptArgument)]
	}
	for i, part := range parts {
		if job.standsFor = noEffect; i == len(parts)-1 {
			job.standsFor = resp.AppendCommand(nil, short...)
		}
		if err := l.put(job, part); err != nil {
			return err
		}
	}
	return nil
}
