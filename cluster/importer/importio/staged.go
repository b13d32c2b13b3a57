package importio

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/persist/rdb"
	"duva/resp"
)

// Large streams, and other large containers in a restore with Skip, are normally built piece by piece under a temporary
// name and renamed once they are complete. This way no client can write between the pieces, and a failure leaves no
// partial value that the next restore would skip.

// A single RESTORE is much faster than loading in pieces, but needs several times the value's size in memory. So it is
// used for values up to wholeBytes or the limit from RoomForRestore, and for larger ones while the server has plenty of
// free memory (see fitsWhole).
const wholeBytes = 4 << 20

// commandsOf returns the commands in a dump. Containers that need a temporary name are instead passed to createStaged
// as they are read.
func (m *importing) commandsOf(dump *io.SectionReader, replace bool) *importer.Dump {
	cfg := m.srv.Node.Config()
	whole, _ := m.srv.Node.RoomForRestore()
	return importer.NewDump(dump, dump.Size(), replace).Stage(importer.Staging{
		File:    dump,
		Above:   int(max(wholeBytes, whole)),
		Longest: int(min(cfg.MaxBulkLen, cache.MaxReplicated/2)),
		Name:    m.temporaryName,
		Create:  m.createStaged,
	})
}

// smallCommandsOf returns the commands in a dump, but skips large streams where possible instead of reading them into
// memory.
func smallCommandsOf(dump *io.SectionReader) *importer.Dump {
	return importer.NewDump(rewound(dump), dump.Size(), false).Stage(importer.Staging{
		File:    dump,
		Above:   wholeBytes,
		Longest: math.MaxInt,
		Name:    func(key []byte) []byte { return key },
		Create:  func(*importer.Pieces) (bool, error) { return false, nil },
	})
}

// temporaryName returns a name in the same slot as key. The name differs between nodes, which may be restoring at the
// same time. It stays the same after a crash, so that the next attempt deletes any leftover.
func (m *importing) temporaryName(key []byte) []byte {
	host, _ := os.Hostname() // on error, the other inputs still distinguish the nodes
	cfg, layout := m.srv.Node.Config(), m.srv.Node.Layout()
	sum := sha256.Sum256(fmt.Append(nil, host, cfg.Bind, cfg.Port, cfg.Dir, string(key)))
	return fmt.Appendf(nil, "%sduva:restore:%x", layout.TagFor(layout.Slot(key)), sum[:16])
}

// keyError is an error that affects only one key, such as an error reply.
type keyError string

func (f keyError) Error() string { return string(f) }

const errExists keyError = "BUSYKEY Target key name already exists."

var errNeedsRestore = errors.New("one RESTORE has to create the key")

// stagedKey is a large container that is being built under its temporary name.
type stagedKey struct {
	*importer.Pieces
	m    *importing
	lane *lane

	// The following fields are guarded by importing.mu.
	err    keyError // the first error
	number int64    // the integer in the last reply
}

// createStaged creates a large container, and records the outcome as if it were a single RESTORE. If it declines, the
// caller must create the container with RESTORE.
func (m *importing) createStaged(p *importer.Pieces) (declined bool, err error) {
	restore := [][]byte{
		[]byte("RESTORE"), p.Item.Key, strconv.AppendInt(nil, p.Item.Deadline, 10), nil, []byte("ABSTTL"),
	}
	if m.written(p.Item.DB, restore) {
		return false, nil
	}
	job := laneJob{db: p.Item.DB, queued: m.srv.Node.Now(), command: resp.AppendCommand(nil, restore...)}
	k := &stagedKey{Pieces: p, m: m, lane: m.laneFor(restore)}
	err = k.create()
	if err == errNeedsRestore {
		return true, nil
	}
	if err != nil {
		k.discard()
	}
	keyErr, concernsKey := errors.AsType[keyError](err)
	if err != nil && !concernsKey {
		return false, err
	}
	m.replied(&job, string(keyErr))
	return false, nil
}

func (k *stagedKey) create() error {
	if err := k.prepare(); err != nil {
		return err
	}
	if err := k.Send(k.put); err != nil {
		return err
	}
	length, err := k.ask(k.Count()...)
	if err != nil {
		return err
	}
	if length != k.Length {
		return keyError(fmt.Sprintf("ERR key %.64q was evicted or deleted while it grew: check maxmemory", k.Item.Key))
	}
	return k.publish()
}

// prepare returns an error if the container must not or cannot be created.
func (k *stagedKey) prepare() error {
	if _, err := k.ask([]byte("DEL"), k.Name); err != nil {
		return err
	}
	old, err := k.ask(usageCommand(k.Item.Key)...)
	if err != nil {
		return err
	}
	if old > 0 && !k.Replace {
		return errExists
	}
	return k.makeRoom(old)
}

// makeRoom checks the free memory, and returns errNeedsRestore if a single RESTORE should create the key instead.
//
// The argument is the size of the key's existing value. That value is kept if possible, for its readers and in case the
// load fails. It is deleted first only if the new value might not fit alongside it. If the new value might not fit even
// then, a single RESTORE is used, so that the server accepts or rejects the value as a whole.
func (k *stagedKey) makeRoom(old int64) error {
	r, shape := k.m.roomFor(k.Name), k.Item.Type.Shape()
	if k.fitsWhole(r) {
		return errNeedsRestore
	}
	if r.limit == 0 || r.compresses && (shape == rdb.List || shape == rdb.Hash) {
		return nil
	}
	if k.Bytes > r.limit { // the value would evict all other keys and still not fit
		return keyError(cache.ErrMemory)
	}
	maxSize := k.Bytes * 3 / 2 // includes the unused space in the container's blocks
	if old == 0 || maxSize <= r.free {
		return nil
	}
	usual := k.Bytes * 9 / 8
	if usual > r.free+old && !(strings.HasPrefix(r.policy, "allkeys-") && maxSize <= r.limit) {
		return errNeedsRestore
	}
	_, err := k.ask([]byte("DEL"), k.Item.Key)
	return err
}

// fitsWhole reports whether a single RESTORE fits in the memory that is currently free on both this node and the key's
// leader. No other key from the dump is in flight at this point.
func (k *stagedKey) fitsWhole(leader room) bool {
	const (
		copies       = 8  // copies of the value in memory, including log entries and garbage
		elementBytes = 32 // overhead per element, which Pieces.Bytes omits
	)
	bytes := k.Bytes
	if k.Item.Type.Shape() != rdb.Stream { // stream entries stay packed
		bytes += elementBytes * k.Length
	}
	_, free := k.m.srv.Node.RoomForRestore()
	if leader.limit != 0 {
		free = min(free, leader.free)
	}
	return copies*bytes <= free
}

// publish sets the completed container's expiration time, and renames it to its real name.
func (k *stagedKey) publish() error {
	deadline := k.Item.Deadline
	if deadline != 0 {
		if _, err := k.ask([]byte("PEXPIREAT"), k.Name, strconv.AppendInt(nil, deadline, 10)); err != nil {
			return err
		}
		if deadline <= k.m.srv.Node.Now() {
			return nil
		}
	}
	if k.Replace {
		_, err := k.ask([]byte("RENAME"), k.Name, k.Item.Key)
		return err
	}
	renamed, err := k.ask([]byte("RENAMENX"), k.Name, k.Item.Key)
	if err == nil && renamed == 0 {
		return errExists
	}
	return err
}

// put sends a command, unless an earlier one has failed.
func (k *stagedKey) put(args [][]byte) error {
	if _, err := k.result(); err != nil {
		return err
	}
	return k.lane.put(laneJob{db: k.Item.DB, offset: k.m.dumpOffset, wide: true, result: k.note}, args)
}

func (k *stagedKey) note(number int64, errText string) {
	k.number, k.err = number, cmp.Or(k.err, keyError(errText))
}

// ask sends a command like put, waits for the reply, and returns the integer in it.
func (k *stagedKey) ask(args ...[]byte) (int64, error) {
	if err := cmp.Or(k.put(args), k.m.waitIdle()); err != nil {
		return 0, err
	}
	return k.result()
}

func (k *stagedKey) result() (int64, error) {
	k.m.mu.Lock()
	defer k.m.mu.Unlock()
	if k.err != "" {
		return 0, k.err
	}
	return k.number, nil
}

// discard deletes the temporary key.
func (k *stagedKey) discard() {
	again := stagedKey{Pieces: k.Pieces, m: k.m, lane: k.lane}
	_, err := again.ask([]byte("DEL"), k.Name)
	if err != nil {
		err = k.discardWithoutLane()
	}
	if err != nil {
		k.m.srv.Log.Warn("a restore or import may have left a temporary key behind: delete it",
			"key", string(k.Name), "database", k.Item.DB, "error", err)
	}
}

// discardWithoutLane deletes the temporary key over a new connection, which works even if the import has been stopped.
func (k *stagedKey) discardWithoutLane() error {
	ctx, cancel := context.WithTimeout(k.m.srv.Running, undoTimeout)
	defer cancel()
	layout := k.m.srv.Node.RoutedLayout()
	nc, err := k.m.srv.Dial(ctx, layout.Shard(layout.Slot(k.Name)))
	if err != nil {
		return err
	}
	c := &outbound.RedisConn{Conn: outbound.NewConn(ctx, nc)}
	defer c.Close()
	if _, err := c.Ask("SELECT", strconv.Itoa(k.Item.DB)); err != nil {
		return err
	}
	// Pieces that were still in flight can recreate the key, so repeat until it is gone.
	for {
		deleted, err := c.Ask("DEL", string(k.Name))
		if err != nil || deleted.Int == 0 {
			return err
		}
		outbound.Sleep(ctx, laneRetryDelay) // once ctx expires, Ask fails and ends the loop
	}
}
