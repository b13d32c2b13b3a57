package importio

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/cluster/netio/outbound"
	"duva/resp"
)

const (
	laneBytes      = 64 << 10 // bytes of commands that a lane queues before put blocks
	laneJobs       = 256      // the same limit in commands; both also limit what is in flight
	laneRetryDelay = 100 * time.Millisecond

	// wideLane multiplies these limits for the pieces of a large key, which cannot be spread over several lanes (see
	// stripes.go). The pieces that are sent together then roughly fill a log entry. Only one such key is in flight at a
	// time.
	wideLane = 16
)

// lane is a pipelined connection to the server that runs the commands: a shard's leader, or this server if it is
// standalone. If the leader changes, the lane connects to the new one and resends the rejected commands.
//
// If a connection ends while commands are in flight, it is unknown whether they took effect, so they count as failed.
// An import then copies their keys during FINISH, and a restore writes them again.
type lane struct {
	m     *importing
	shard int

	mu      sync.Mutex
	changed sync.Cond // wakes the goroutines that wait for the following fields to change
	next    []laneJob // commands not yet sent
	out     []byte    // the encoded commands in next
	db      int       // database that next leaves selected, or -1 for none
	sent    []laneJob // commands in flight, oldest first
	refused []laneJob // older commands that the server rejected because it does not lead the shard
	lost    bool      // the connection has ended
	ended   bool      // the import has ended

	sentBytes int // total size of the commands in sent
	lastBytes int // size of the last write, used to size the next buffer

	wide bool // the most recent job was wide

	children []*lane // lanes that took over after a split; see lanesplit.go
}

// laneJob is a command that is queued or in flight in a lane.
type laneJob struct {
	db      int
	offset  int64  // the stream counts as applied up to here while this command is pending
	queued  int64  // when the job entered the lane, in Unix milliseconds
	checks  bool   // the command checks that a key does not exist; see checkAbsent
	selects bool   // the command is a SELECT for the following jobs
	slot    int    // slot of the command's keys; set only after a MOVED reply
	command []byte // encoded by resp.AppendCommand

	standsFor []byte // if set, the reply is reported as this command's result; see putParts

	wide   bool                               // see wideLane
	result func(number int64, errText string) // if not nil, handles the reply under importing.mu
	number int64                              // the integer in the reply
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

// newLane returns a new lane for a shard.
func (m *importing) newLane(shard int) *lane {
	l := &lane{m: m, shard: shard, db: -1}
	l.changed.L = &l.mu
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
	l.changed.Broadcast()
}

// put queues job with args as its command. It blocks while the queue is full.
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

// offer implements put without splitting long commands. If the lane has handed over to its children, offer queues
// nothing and returns the child to use instead.
func (l *lane) offer(job laneJob, args [][]byte) (child *lane, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.ended && l.exceeds(len(l.next), len(l.out)) {
		l.changed.Wait()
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
		l.changed.Broadcast()
	}
	return nil, nil
}

// enqueue adds a command, preceded by a SELECT if necessary.
func (l *lane) enqueue(job laneJob, args [][]byte) {
	if job.db != l.db {
		l.db = job.db
		l.add(job.selection(), [][]byte{[]byte("SELECT"), strconv.AppendInt(nil, int64(job.db), 10)})
	}
	l.add(job, args)
}

// selection returns a job that selects j's database. The caller fills in its command.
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

// run connects the lane, and keeps reconnecting until the import ends or the lane hands over to its children.
func (l *lane) run() {
	for !l.handOver() {
		c, err := l.m.dialLeader(l.shard)
		if err != nil {
			if !outbound.Sleep(l.m.running, laneRetryDelay) {
				return
			}
			continue
		}
		// Put the rejected jobs back in flight before l.read starts, so that it fails them if the connection ends.
		l.change(func() { l.sent, l.refused = withSelects(l.refused), nil })
		l.m.srv.Group.Go(func() { l.read(c) })
		l.write(c)
		_ = c.Close()
		l.mu.Lock()
		for !l.lost {
			l.changed.Wait()
		}
		l.lost = false
		ended := l.ended
		l.mu.Unlock()
		if ended {
			return
		}
	}
}

// withSelects prepares jobs for a new connection by inserting a SELECT wherever the database changes.
func withSelects(jobs []laneJob) (all []laneJob) {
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

// write sends commands until the connection ends. If the server rejects a command with MOVED, write stops sending, and
// returns once all replies have arrived.
func (l *lane) write(c *outbound.RedisConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []byte
	for _, job := range l.sent { // resend the jobs that the previous connection rejected
		out = append(out, job.command...)
	}
	l.sentBytes = len(out)
	for !l.lost && !l.ended {
		switch {
		case len(l.refused) > 0:
			if len(l.sent) == 0 {
				return
			}
			l.changed.Wait()
			continue
		case len(out) > 0:
		case !l.sendable():
			l.changed.Wait()
			continue
		default:
			l.sent = append(l.sent, l.next...)
			l.sentBytes, l.lastBytes = l.sentBytes+len(l.out), len(l.out)
			out = l.out   // the jobs keep referring to this buffer
			clear(l.next) // otherwise the old jobs would keep their buffers alive
			l.next, l.out, l.db = l.next[:0], nil, -1
			l.changed.Broadcast()
		}
		l.mu.Unlock()
		_, err := c.Write(out)
		l.mu.Lock()
		if out = nil; err != nil {
			return
		}
	}
}

// sendable reports whether the queued commands should be sent now. While earlier commands are in flight, a small batch
// waits for more, which saves system calls. The caller must hold l.mu.
func (l *lane) sendable() bool {
	if len(l.sent) == 0 {
		return len(l.next) > 0
	}
	many := l.exceeds(2*len(l.next), 2*len(l.out))
	return many && !l.exceeds(len(l.sent), l.sentBytes)
}

// exceeds reports whether jobs or bytes reaches the lane's limit. The caller must hold l.mu.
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
		sent, again := l.sent, l.refused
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
		job, errText := sent[0], v.Err()
		job.number = v.Int
		moved := strings.HasPrefix(errText, "MOVED ")
		if moved {
			job.slot = l.m.slotOf(job.args())
		}
		// Retry a command that was rejected with MOVED. The exception is a command with anySlot (such as a FLUSHALL
		// meant for a single shard) on a shard that a split created, because no such shard can run it.
		if moved && (job.slot != anySlot || l.shard < l.m.target.Shards) {
			again = append(again, job)
		} else {
			again = l.overtake(again, &job)
			if !job.checks || errText != "" || v.Int > 0 {
				l.m.replied(&job, errText)
			}
		}
		l.mu.Lock()
		l.sent[0] = laneJob{}
		l.sentBytes -= len(job.command)
		l.sent, l.refused = l.sent[1:], again
		if len(l.sent) == 0 || l.sendable() {
			l.changed.Broadcast()
		}
		l.mu.Unlock()
		if len(c.In) == 0 { // wake the waiter only after the last buffered reply
			outbound.Signal(l.m.moved)
		}
	}
}

// oldest returns the offset of the oldest command that is still pending. ok is false if there is none.
func (l *lane) oldest() (offset int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, jobs := range [][]laneJob{l.refused, l.sent, l.next} {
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

// maxKeptArgument is the length to which putParts truncates the arguments that it keeps for importing.replied, which
// needs only keys, options and expiration times.
const maxKeptArgument = 64

// noEffect is the standsFor value for all parts but the last. Their results can be ignored, because if one fails, so
// does the command that joins them.
var noEffect = resp.AppendCommandString(nil, "PING")

// putParts queues a command that is too long as a sequence of shorter ones.
func (l *lane) putParts(job laneJob, args [][]byte, parts [][][]byte) error {
	short := append([][]byte{}, args...)
	for i := 2; i < len(short); i++ {
		short[i] = short[i][:min(len(short[i]), maxKeptArgument)]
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
