package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cluster/importer"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/persist/rdb"
	"duva/resp"
)

const (
	copiedAtOnce = 128    // keys
	refuseWrites = "1000" // replicas without which the source accepts no write: more than it can have
)

// CatchUpTime is how long FINISH waits without progress while the source still accepts writes. The tests raise it.
var CatchUpTime = 10 * time.Second

// finished is the result of IMPORT FINISH.
type finished struct {
	keys, copied int64
	skipped      int64 // keys of the dump that origins own
	paused       time.Duration
	users        []string // of the source, which this server lacks
	undo         string   // the value of min-replicas-to-write that allows writes at the source again
}

func (f finished) write(to *resp.Reply) {
	to.Map(3 + min(1, len(f.users)) + int(min(1, f.skipped)))
	to.BulkString("keys")
	to.Int(f.keys)
	to.BulkString("copied_at_the_end")
	to.Int(f.copied)
	to.BulkString("paused_ms")
	to.Int(f.paused.Milliseconds())
	if f.skipped > 0 {
		to.BulkString("keys_left_to_origins")
		to.Int(f.skipped)
	}
	if len(f.users) > 0 {
		to.BulkString("users_not_copied")
		to.Array(len(f.users))
		for _, name := range f.users {
			to.BulkString(name)
		}
	}
}

// finish ends the import when this server has every write of the source, which accepts no further ones from then on. After an
// error the import and the writes at the source continue.
func (m *importing) finish(most time.Duration, force bool) (done finished, err error) {
	m.mu.Lock()
	state := m.state
	if state == importFollows {
		m.state = importFinishes
	}
	m.mu.Unlock()
	if state != importFollows {
		return done, fmt.Errorf("the state of the import is %q, so it cannot finish", state)
	}
	c, err := m.dial()
	if err == nil {
		users := m.missingUsers(c)
		if done, err = m.takeOver(c, most, force); err == nil {
			if err = m.srv.Node.Preserve(); err != nil {
				err = c.allowWrites(done.undo, fmt.Errorf("the keys cannot be saved here: %w", err))
			}
		}
		done.users = users
		_ = c.Close()
	}
	if err != nil {
		m.enter(importFollows)
		return done, err
	}
	m.mu.Lock()
	done.skipped = m.skipped
	m.result = done
	m.mu.Unlock()
	if !m.end(importFinished, nil) {
		return done, errors.New("the import has ended meanwhile: see IMPORT STATUS. CONFIG SET min-replicas-to-write 0 at the source allows writes again")
	}
	m.srv.Log.Info("import finished: the source refuses writes now", "source", m.server.Address, "keys", done.keys, "paused", done.paused)
	if len(done.users) > 0 {
		m.srv.Log.Warn("an import copies no users: create them with ACL SETUSER", "missing", done.users)
	}
	return done, nil
}

// takeOver makes the source refuse writes, and completes the keys here. First the writes wait there, so that their clients get no
// error for an attempt that fails.
func (m *importing) takeOver(c *sourceConn, most time.Duration, force bool) (done finished, err error) {
	if err := m.approach(c); err != nil {
		return done, err
	}
	m.copier.Lock()
	defer m.copier.Unlock()
	if !force { // spare the source a pause in vain
		if err := m.missing(importer.Count{}); err != nil {
			return done, err
		}
	}
	if done.undo, err = c.setting("min-replicas-to-write"); err != nil {
		return done, err
	}
	began := time.Now()
	until := began.Add(most)
	// Redis before 6.2 cannot postpone writes alone. It refuses them at once instead.
	if _, err := c.Ask("CLIENT", "PAUSE", strconv.FormatInt(most.Milliseconds(), 10), "WRITE"); err == nil {
		defer func() {
			_, _ = c.Ask("CLIENT", "UNPAUSE") // otherwise the pause ends by itself
			done.paused = time.Since(began)
		}()
	}
	if _, err = m.catchUp(c, until); err != nil {
		return done, err
	}
	if err = c.refuseWrites(); err == nil {
		// A write may have slipped in before, if the pause was over. There can be none from now on.
		var source importer.Count
		if source, err = m.catchUp(c, until); err == nil {
			done.copied, err = m.copyAside(c, until, force)
		}
		if done.keys = source.All; err == nil && !force {
			err = m.missing(source)
		}
		if err == nil && (force || m.target.SkipUnknown || m.target.Origins.OwnsAny()) {
			if here, unknown := m.askTargetStats(); unknown == nil {
				done.keys = min(source.All, here.keys.All)
			}
		}
	}
	if err != nil {
		err = c.allowWrites(done.undo, err)
	}
	return done, err
}

// allowWrites undoes refuseWrites because of an error, which it returns.
func (c *sourceConn) allowWrites(replicas string, cause error) error {
	if _, err := c.Ask("CONFIG", "SET", "min-replicas-to-write", replicas); err != nil {
		return fmt.Errorf("%w; the source may refuse writes until you send CONFIG SET min-replicas-to-write %s there", cause, replicas)
	}
	return cause
}

// catchUp waits until everything has taken effect here that the source has written until now. It returns the number of keys there.
func (m *importing) catchUp(c *sourceConn, until time.Time) (keys importer.Count, err error) {
	offset, keys, err := m.position(c)
	if err == nil {
		err = m.await(until, func() bool { return m.applied() >= offset })
	}
	return keys, err
}

// approach is catchUp for as long as there is progress. It also waits for the recopier, so that the pause is short. It
// polls, because the recopier uses await.
func (m *importing) approach(c *sourceConn) error {
	const period = 2 * time.Millisecond
	offset, _, err := m.position(c)
	if err != nil {
		return err
	}
	type progress struct {
		applied int64
		aside   int
	}
	var last progress
	for moved := time.Now(); outbound.Sleep(m.running, period); {
		m.mu.Lock()
		now := progress{m.appliedLocked(), m.plan.Count()}
		m.mu.Unlock()
		switch {
		case now.applied >= offset && !m.recopies.Load():
			return nil
		case now != last:
			last, moved = now, time.Now()
		case time.Since(moved) > CatchUpTime:
			return errLate
		}
	}
	return m.running.Err()
}

// position returns the present offset of the source's stream, and the number of its keys.
func (m *importing) position(c *sourceConn) (offset int64, keys importer.Count, err error) {
	info, err := c.Ask("INFO")
	if err != nil {
		return 0, keys, err
	}
	if err := importer.Judge(string(info.Text), m.target); err != nil {
		return 0, keys, err
	}
	facts := importer.Facts(string(info.Text))
	if m.isOtherFeed(facts) {
		return 0, keys, errors.New("another node has answered than the one that sends the writes, or it has restarted: " +
			"import from the address of one node, not that of a load balancer")
	}
	keys.Add(facts)
	offset, _, err = importer.Position(string(info.Text))
	return offset, keys, err
}

// isOtherFeed reports whether the facts of INFO are from a Duva whose offsets are not those of the import.
func (m *importing) isOtherFeed(facts map[string]string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, isDuva := facts["feed_id"]
	return isDuva && id != m.id
}

// setting returns a setting of the source.
func (c *sourceConn) setting(name string) (string, error) {
	v, err := c.Ask("CONFIG", "GET", name)
	if err == nil && len(v.List) != 2 {
		err = fmt.Errorf("the source has no setting %s", name)
	}
	if err != nil {
		return "", err
	}
	return string(v.List[1].Text), nil
}

// refuseWrites makes the source refuse all writes with -NOREPLICAS.
func (c *sourceConn) refuseWrites() error {
	lag, err := c.setting("min-replicas-max-lag")
	if err == nil && lag == "0" { // this turns the other setting off
		_, err = c.Ask("CONFIG", "SET", "min-replicas-max-lag", "10")
	}
	if err == nil {
		_, err = c.Ask("CONFIG", "SET", "min-replicas-to-write", refuseWrites)
	}
	return err
}

// copyAside copies the keys whose commands could not run here: see importer.Plan. With force it leaves a key as it is here if
// this server cannot hold its value.
func (m *importing) copyAside(c *sourceConn, until time.Time, force bool) (copied int64, err error) {
	m.mu.Lock()
	keys := m.plan.Aside()
	m.mu.Unlock()
	for part := range slices.Chunk(keys, copiedAtOnce) {
		if err := m.copyKeys(c, readDump, part, until, force); err != nil {
			return copied, err
		}
		copied += int64(len(part))
	}
	if err := m.idleBy(until); err != nil {
		return copied, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := m.plan.Count(); n > 0 {
		return copied, fmt.Errorf("%d keys cannot be copied: %s", n, m.plan.LastError())
	}
	return copied, nil
}

// copyKeys copies the present values of some keys. read is readDump or readText. If until is zero, the source has
// sourceSilence for each key.
func (m *importing) copyKeys(c *sourceConn, read string, keys []importer.Key, until time.Time, force bool) error {
	c.Out = c.Out[:0]
	for _, key := range keys {
		c.Out = resp.AppendCommandString(c.Out, "SELECT", strconv.Itoa(key.DB))
		c.Out = outbound.AppendFetch(c.Out, read, []byte(key.Name))
	}
	deadline := func() time.Time { return cmp.Or(until, time.Now().Add(sourceSilence)) }
	if err := c.Send(c.Out, deadline()); err != nil {
		return err
	}
	var documents []importer.Key // that need readText
	for _, key := range keys {
		if err := c.Until(deadline()); err != nil {
			return err
		}
		if _, err := c.Reply(); err != nil {
			return err
		}
		found, fault, err := c.ReadFetch()
		if err != nil {
			return err
		}
		if read == readText {
			found, fault = asDump(found, fault)
		}
		if err = fault; err == nil {
			err = m.copyKey(key, found)
		}
		if errors.Is(err, rdb.ErrType) && m.target.SkipUnknown {
			err = m.leaveOut(key)
		}
		switch {
		case errors.Is(err, importer.ErrBinaryJSON):
			documents = append(documents, key)
		case errors.Is(err, rdb.ErrType) && force:
			m.srv.Log.Warn("import leaves out the last writes of a key", "key", key.Name, "error", err)
			m.copied(key)
		case errors.Is(err, rdb.ErrType):
			return fmt.Errorf("key %.100q: %w; FINISH FORCE leaves out its last writes", key.Name, errors.Unwrap(err))
		case err != nil:
			return fmt.Errorf("key %.100q: %w", key.Name, err)
		}
	}
	c.Tidy()
	if len(documents) > 0 {
		return m.copyKeys(c, readText, documents, until, force)
	}
	return nil
}

// copyKey gives a key the value that it has at the source.
func (m *importing) copyKey(key importer.Key, found origin.Found) error {
	name := []byte(key.Name)
	if !found.Exists {
		m.copied(key)
		return m.put(key.DB, [][]byte{[]byte("DEL"), name})
	}
	deadline := int64(0)
	if found.TTL > 0 {
		deadline = time.Now().Add(found.TTL).UnixMilli()
	}
	d, err := importer.NewCopy(key.DB, name, found.Dump, deadline)
	if err != nil {
		return err
	}
	m.copied(key)
	return m.create(d, m.put, nil)
}

// copied takes a key from those that are aside. Call it before the commands that copy the key: if they fail, it returns there.
func (m *importing) copied(key importer.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.Copied(key)
}
