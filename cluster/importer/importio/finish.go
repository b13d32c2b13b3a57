package importio

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"time"

	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/resp"
)

// CatchUpTime is how long FINISH waits without progress while the source is still accepting writes. If FINISH was given
// a longer maximum pause, it waits that long instead. Tests raise CatchUpTime.
var CatchUpTime = 10 * time.Second

// finished is the result of IMPORT FINISH.
type finished struct {
	keys, copied int64
	skipped      int64 // keys in the dump that origins own
	unsupported  int64 // keys left out because of skip-unknown-types
	paused       time.Duration
	users        []string // users that exist on the source but not here
}

func (f finished) write(to *resp.Reply) {
	to.Map(3 + min(1, len(f.users)) + int(min(1, f.skipped)+min(1, f.unsupported)))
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
	if f.unsupported > 0 {
		to.BulkString("keys_skipped")
		to.Int(f.unsupported)
	}
	if len(f.users) > 0 {
		to.BulkString("users_not_copied")
		to.Array(len(f.users))
		for _, name := range f.users {
			to.BulkString(name)
		}
	}
}

// finish ends the import once this server has all of the source's writes, and leaves the source rejecting writes. If it
// fails, the import continues, and the source accepts writes again unless the error says otherwise.
func (m *importing) finish(maxPause time.Duration, force bool) (done finished, err error) {
	m.mu.Lock()
	state := m.state
	if state == importFollows {
		m.enterLocked(importFinishes)
	}
	m.mu.Unlock()
	if state != importFollows {
		return done, fmt.Errorf("the state of the import is %q, so it cannot finish", state)
	}
	if done, err = m.attempt(maxPause, force); err != nil {
		m.enter(importFollows)
		if errors.Is(err, errLate) {
			err = m.withVectorAdvice(err, "FINISH may have to copy all vector sets again: allow a longer pause, as in "+
				"IMPORT FINISH 60000, or first stop the clients that write to vector sets")
		}
		return done, err
	}
	m.srv.Log.Info("import finished: the source now rejects writes",
		"source", m.server.Address, "keys", done.keys, "paused", done.paused)
	if len(done.users) > 0 {
		m.srv.Log.Warn("import does not copy ACL users: create them with ACL SETUSER", "missing", done.users)
	}
	return done, nil
}

// finishing is one attempt at FINISH. It does as much as possible before making the source reject writes, because
// clients then get errors at once, even during CLIENT PAUSE. Keys whose commands could not run locally have been set
// aside, and the recopier copies their values from the source. The phases are:
//
//	the source accepts writes    catch up, and copy the keys that were set aside
//	writes are paused            do both again for the last writes, and compare the keys
//	the source rejects writes    check that none slipped in, and save the keys
type finishing struct {
	m      *importing
	source *sourceConn
	force  bool
	pause  time.Duration // the longest pause that the operator allows
	before writeSettings
	done   finished
}

// attempt tries once to finish, pausing the source's writes for at most maxPause.
func (m *importing) attempt(maxPause time.Duration, force bool) (finished, error) {
	if err := m.trySave(); err != nil {
		return finished{}, err
	}
	c, err := m.dial()
	if err != nil {
		err = fmt.Errorf("%w; repeat FINISH when the source is back, or keep the keys copied so far with IMPORT STOP", err)
		return finished{}, m.withVectorAdvice(err, "STOP loses such updates since the import began")
	}
	defer c.Close()
	f := finishing{m: m, source: c, force: force, pause: maxPause, done: finished{users: m.missingUsers(c)}}
	if err := f.prepare(); err != nil {
		return finished{}, err
	}
	if err := f.takeOver(maxPause); err != nil {
		return finished{}, err
	}
	if err := f.end(); err != nil {
		return finished{}, m.undoRefusal(c, f.before, err)
	}
	return f.done, nil
}

// trySave saves the keys once in advance, to detect a full or read-only disk early. The final save is too slow to run
// during the pause, so if it were the first to fail, the source would have rejected writes for nothing.
func (m *importing) trySave() error {
	if m.canSave {
		return nil
	}
	return m.save()
}

func (m *importing) save() error {
	err := m.srv.Node.Preserve()
	m.canSave = err == nil
	if err != nil {
		return fmt.Errorf("the keys cannot be saved here: %w", err)
	}
	return nil
}

// prepare does as much as it can while the source is still accepting writes, so that the pause is short and likely to
// succeed.
func (f *finishing) prepare() (err error) {
	if f.before, err = f.source.writeSettings(); err != nil {
		return err
	}
	vectors, err := f.m.vectorWrites(f.source)
	if err != nil {
		return err
	}
	if err := f.catchUp(); err != nil {
		return err
	}
	if !f.force {
		if err := f.m.checkComplete(importer.Count{}); err != nil {
			return err
		}
	}
	if err := f.copyAside(vectors, time.Time{}); err != nil {
		return err
	}
	return f.catchUp()
}

// catchUp waits until everything that the source has written so far is applied locally, and the recopier is idle.
func (f *finishing) catchUp() error {
	m := f.m
	offset, _, err := m.position(f.source)
	if err != nil {
		return err
	}
	return f.poll(time.Time{}, func() bool { return m.applied() >= offset && !m.recopies.Load() })
}

// takeOver brings the local keys fully up to date, and makes the source reject writes.
func (f *finishing) takeOver(maxPause time.Duration) error {
	c, began := f.source, time.Now()
	completed := sourceState{offset: -1} // the state at which the local keys were complete
	millis := strconv.FormatInt(maxPause.Milliseconds(), 10)
	reply, err := c.Do(began.Add(outbound.ConnectTime), "CLIENT", "PAUSE", millis, "WRITE")
	if err != nil {
		return err
	}
	// Redis before 6.2 cannot pause only writes. In that case, skip the pause and make it reject writes right away.
	if reply.Err() == "" {
		defer func() {
			_, _ = c.Ask("CLIENT", "UNPAUSE") // if this fails, the pause times out
			f.done.paused = time.Since(began)
		}()
		completed, err = f.complete(completed, began.Add(maxPause))
		if time.Since(began) > maxPause { // writes have resumed, so the comparison proves nothing
			return errLate
		}
		if err != nil {
			return err
		}
	}
	err = c.refuseWrites(f.before)
	if err == nil {
		// A write may have slipped in if the pause just ended. No more are possible now.
		_, err = f.complete(completed, time.Now().Add(maxPause))
	}
	if err != nil {
		return f.m.undoRefusal(c, f.before, err)
	}
	return nil
}

// sourceState changes with every write on the source.
type sourceState struct {
	offset  int64
	vectors importer.VectorWrites // an update by VADD does not advance the offset
}

// complete makes the local keys match a source that is not running any writes, and returns the source's state. The
// argument earlier is the result of the previous call. If the state has not changed, there is nothing to do.
func (f *finishing) complete(earlier sourceState, until time.Time) (now sourceState, err error) {
	m := f.m
	if now.vectors, err = m.vectorWrites(f.source); err != nil {
		return now, err
	}
	var keys importer.Count
	if now.offset, keys, err = m.position(f.source); err != nil || now == earlier {
		return now, err
	}
	if err := f.poll(until, func() bool { return m.applied() >= now.offset }); err != nil {
		return now, err
	}
	if err := f.copyAside(now.vectors, until); err != nil {
		return now, err
	}
	m.mu.Lock()
	left, lastError := m.plan.Count(), m.plan.LastError()
	m.mu.Unlock()
	if left > 0 {
		return now, fmt.Errorf("%d keys cannot be copied: %s", left, lastError)
	}
	f.done.keys = keys.All
	if f.force {
		return now, nil
	}
	return now, m.checkComplete(keys)
}

// copyAside asks the recopier to copy the keys whose commands could not run locally or were not sent, and waits for it.
// The stream must have been applied up to the reading in vectors. See poll for the deadline.
func (f *finishing) copyAside(vectors importer.VectorWrites, until time.Time) error {
	m, request := f.m, &copyRequest{force: f.force, vectors: vectors}
	m.copyRequest.Store(request)
	m.stream.wake()
	if err := f.poll(until, request.answered.Load); err != nil {
		m.copyRequest.Store(nil)
		return err
	}
	f.done.copied += request.copied
	return request.err
}

// end saves the imported keys and ends the import.
func (f *finishing) end() error {
	m := f.m
	if f.force || m.target.SkipUnknown || m.target.Origins.OwnsAny() {
		if here, statsErr := m.askTargetStats(); statsErr == nil {
			f.done.keys = min(f.done.keys, here.keys.All)
		}
	}
	if err := m.save(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	f.done.skipped, f.done.unsupported = m.skipped, m.plan.Losses.Skipped()
	m.result = f.done
	if !m.endLocked(importFinished, nil) {
		return errors.New("the import has ended meanwhile: see IMPORT STATUS")
	}
	return nil
}

// poll waits until done returns true. until is the deadline. If it is zero, poll waits as long as the import makes
// progress. It cannot use await, which allows only one waiter and is used by the recopier.
func (f *finishing) poll(until time.Time, done func() bool) error {
	const period = 500 * time.Microsecond
	type progress struct {
		applied int64
		aside   int
	}
	m := f.m
	patience := max(CatchUpTime, f.pause) // copying a large key shows no progress until it ends
	last, moved := progress{}, time.Now()
	for !done() {
		m.mu.Lock()
		now := progress{m.appliedLocked(), m.plan.Count()}
		m.mu.Unlock()
		if now != last {
			last, moved = now, time.Now()
		}
		if time.Now().After(cmp.Or(until, moved.Add(patience))) {
			return errLate
		}
		if !outbound.Sleep(m.running, period) {
			return m.running.Err()
		}
	}
	return nil
}

// position returns the source's current replication offset and its key counts.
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
		return 0, keys, errors.New(
			"another node has answered than the one that sends the writes, or it has restarted: " +
				"import from the address of one node, not that of a load balancer")
	}
	keys.Add(facts)
	offset, _, err = importer.Position(string(info.Text))
	return offset, keys, err
}

// isOtherFeed reports whether the INFO fields come from a Duva node whose replication stream (feed) is not the one that
// the import follows. Its offsets cannot be compared with the import's.
func (m *importing) isOtherFeed(facts map[string]string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, isDuva := facts["feed_id"]
	return isDuva && id != m.id
}

// setting reads one of the source's settings with CONFIG GET.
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
