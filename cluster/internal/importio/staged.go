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
	"duva/cluster/internal/outbound"
	"duva/persist/rdb"
	"duva/resp"
)

// A large stream, and with Skip any large container, grows under a temporary name and is renamed when it is complete.
// So no client can write between its pieces, and a failure leaves no part that the next restore would skip.

// One RESTORE is much faster than pieces, but takes about three times the memory of its value. So it is for values up to
// wholeBytes or the limit of the ledger, and for a larger one while the server is far from full: see fitsWhole.
const wholeBytes = 4 << 20

// commandsOf returns the commands of a dump. It creates the large containers itself.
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

// smallCommandsOf returns the commands of a dump without those for its large containers.
func smallCommandsOf(dump *io.SectionReader) *importer.Dump {
	return importer.NewDump(rewound(dump), dump.Size(), false).Stage(importer.Staging{
		File:    dump,
		Above:   wholeBytes,
		Longest: math.MaxInt,
		Name:    func(key []byte) []byte { return key },
		Create:  func(*importer.Pieces) (bool, error) { return false, nil },
	})
}

// temporaryName returns a name in the slot of a key. It differs between nodes, which may restore at the same time. It
// is the same after a crash, so that the next attempt deletes what is left.
func (m *importing) temporaryName(key []byte) []byte {
	host, _ := os.Hostname() // the settings remain to tell nodes apart
	cfg, layout := m.srv.Node.Config(), m.srv.Node.Layout()
	sum := sha256.Sum256(fmt.Append(nil, host, cfg.Bind, cfg.Port, cfg.Dir, string(key)))
	return fmt.Appendf(nil, "%sduva:restore:%x", layout.TagFor(layout.Slot(key)), sum[:16])
}

// keyFault is an error that concerns only one key, such as an error reply.
type keyFault string

func (f keyFault) Error() string { return string(f) }

const errExists keyFault = "BUSYKEY Target key name already exists."

var errNeedsRestore = errors.New("one RESTORE has to create the key")

// stagedKey is a large container on its way.
type stagedKey struct {
	*importer.Pieces
	m    *importing
	lane *lane

	// importing.mu guards these.
	fault  keyFault // the first one
	number int64    // the last reply
}

// createStaged creates a large container. Its result counts like that of one RESTORE.
func (m *importing) createStaged(p *importer.Pieces) (declined bool, err error) {
	restore := [][]byte{[]byte("RESTORE"), p.Item.Key, strconv.AppendInt(nil, p.Item.Deadline, 10), nil, []byte("ABSTTL")}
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
	fault, concernsKey := errors.AsType[keyFault](err)
	if err != nil && !concernsKey {
		return false, err
	}
	m.replied(&job, string(fault))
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
		return keyFault(fmt.Sprintf("ERR key %.64q was evicted or deleted while it grew: check maxmemory", k.Item.Key))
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

// makeRoom keeps the old value, which has so many bytes, for its clients and for the case of a failure. It deletes that
// value only if the new one has room in its place, but not beside it. If even that is in doubt, the server must
// decide about the whole value.
func (k *stagedKey) makeRoom(old int64) error {
	r, shape := k.m.roomFor(k.Name), k.Item.Type.Shape()
	if k.fitsWhole(r) {
		return errNeedsRestore
	}
	if r.limit == 0 || r.compresses && (shape == rdb.List || shape == rdb.Hash) {
		return nil
	}
	if k.Bytes > r.limit { // it would evict all other keys in vain
		return keyFault(cache.ErrMemory)
	}
	most := k.Bytes * 3 / 2 // with the unused parts of its blocks
	if old == 0 || most <= r.free {
		return nil
	}
	usual := k.Bytes * 9 / 8
	if usual > r.free+old && !(strings.HasPrefix(r.policy, "allkeys-") && most <= r.limit) {
		return errNeedsRestore
	}
	_, err := k.ask([]byte("DEL"), k.Item.Key)
	return err
}

// fitsWhole reports whether one RESTORE fits into the present free memory of this node and of the key's leader. No
// other key of the dump is on its way.
func (k *stagedKey) fitsWhole(leader room) bool {
	const (
		copies       = 8  // of the value, with those in a log and the garbage
		elementBytes = 32 // that Pieces.Bytes leaves out
	)
	bytes := k.Bytes
	if k.Item.Type.Shape() != rdb.Stream { // whose entries stay packed
		bytes += elementBytes * k.Length
	}
	_, free := k.m.srv.Node.RoomForRestore()
	if leader.limit != 0 {
		free = min(free, leader.free)
	}
	return copies*bytes <= free
}

// publish gives the complete container its deadline and its name.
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
	return k.lane.put(laneJob{db: k.Item.DB, offset: k.m.first, wide: true, result: k.note}, args)
}

func (k *stagedKey) note(number int64, fault string) {
	k.number, k.fault = number, cmp.Or(k.fault, keyFault(fault))
}

// ask is put, and returns the number in the reply.
func (k *stagedKey) ask(args ...[]byte) (int64, error) {
	if err := cmp.Or(k.put(args), k.m.idle()); err != nil {
		return 0, err
	}
	return k.result()
}

func (k *stagedKey) result() (int64, error) {
	k.m.mu.Lock()
	defer k.m.mu.Unlock()
	if k.fault != "" {
		return 0, k.fault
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

// discardWithoutLane uses a new connection, which works even if the import has been stopped.
func (k *stagedKey) discardWithoutLane() error {
	ctx, cancel := context.WithTimeout(k.m.srv.Running, undoStall)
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
	// The pieces that were on their way can create the key again.
	for {
		deleted, err := c.Ask("DEL", string(k.Name))
		if err != nil || deleted.Int == 0 {
			return err
		}
		outbound.Sleep(ctx, laneAgain) // after the end of ctx, Ask fails
	}
}
