package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
	"time"
)

const (
	maxLogouts = 4096 // logouts that a node remembers one by one

	exchangeTime   = time.Second      // timeout for an exchange of logouts, and the pause after one without answers
	exchangePeriod = 10 * time.Second // a cookie is checked against answers that are at most this old
	recallAttempts = 60               // exchanges that a node tries after its startup

	// LogoutsRequest begins a request to another node for its logouts. The JSON of a logoutList follows.
	LogoutsRequest = "the logouts of the console\n"
)

// login identifies a login, whichever of its cookies a browser has.
type login struct {
	Until int64  // when the login expires, in Unix seconds
	ID    uint64 // random
}

func (l login) compare(other login) int {
	return cmp.Or(cmp.Compare(l.Until, other.Until), cmp.Compare(l.ID, other.ID))
}

// logoutList holds the logins that users have ended before their expiry. When it is full, the oldest entry makes room,
// and all logins up to that one end with it. So a user may have to log in again, but no logout is ever undone.
type logoutList struct {
	Floor  int64   // the logins that expire by this Unix time have ended
	Logins []login // later ones that have ended, sorted
}

func (l *logoutList) has(wanted login) bool {
	_, found := slices.BinarySearchFunc(l.Logins, wanted, login.compare)
	return found || wanted.Until <= l.Floor
}

// merge adds the entries of another list, and drops those that have expired by the given Unix time.
func (l *logoutList) merge(other logoutList, now int64) {
	all := slices.Concat(l.Logins, other.Logins)
	slices.SortFunc(all, login.compare)
	all = slices.Compact(all)
	l.Floor = max(l.Floor, other.Floor)
	if excess := len(all) - maxLogouts; excess > 0 {
		l.Floor = max(l.Floor, all[excess-1].Until)
	}
	l.Logins = slices.DeleteFunc(all, func(old login) bool { return old.Until <= max(l.Floor, now) })
}

// logouts is a node's copy of the cluster's logouts. A node tells the others of each new one at once. It also asks for
// their lists, at its startup and while browsers use it, in case it was down or cut off at that time.
type logouts struct {
	mu   sync.Mutex
	list logoutList

	asking sync.Mutex // held during an exchange that requests wait for; guards due
	due    time.Time  // when the next such exchange is needed
}

func (l *logouts) has(wanted login) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.list.has(wanted)
}

// merge adds a list, and returns the result.
func (l *logouts) merge(other logoutList, now time.Time) logoutList {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list.merge(other, now.Unix())
	return l.list // safe to share, because merge always builds a new slice
}

// endLogin makes all reachable nodes refuse the cookies of a login.
func (h *Handler) endLogin(l login) {
	news := logoutList{Logins: []login{l}}
	h.logouts.merge(news, h.now())
	h.exchangeLogouts(news)
}

// hasEnded reports whether the user has logged out, on any node.
func (h *Handler) hasEnded(l login) bool {
	h.logouts.asking.Lock()
	defer h.logouts.asking.Unlock()
	if !h.now().Before(h.logouts.due) {
		pause := exchangeTime
		if h.exchangeLogouts(logoutList{}) {
			pause = exchangePeriod
		}
		h.logouts.due = h.now().Add(pause)
	}
	return h.logouts.has(l)
}

// RecallLogouts fetches the logouts after a startup, so that they survive a rolling restart. It returns when another
// node has answered, after recallAttempts, or when the server stops.
func (h *Handler) RecallLogouts() {
	for range recallAttempts {
		if !h.backend.HasPeers() || h.exchangeLogouts(logoutList{}) {
			return
		}
		select {
		case <-time.After(exchangeTime):
		case <-h.backend.Running().Done():
			return
		}
	}
}

// exchangeLogouts sends news to the other nodes, and merges their lists. It reports whether any of them has answered.
func (h *Handler) exchangeLogouts(news logoutList) (answered bool) {
	ctx, cancel := context.WithTimeout(h.backend.Running(), exchangeTime)
	defer cancel()
	for _, answer := range h.backend.AskForLogouts(ctx, append([]byte(LogoutsRequest), must(json.Marshal(news))...)) {
		var list logoutList
		if json.Unmarshal(answer, &list) == nil {
			h.logouts.merge(list, h.now())
			answered = true
		}
	}
	return answered
}

// AnswerLogouts answers another node's request, which begins with LogoutsRequest.
func (h *Handler) AnswerLogouts(request []byte, w io.Writer) error {
	var news logoutList
	if err := json.Unmarshal(bytes.TrimPrefix(request, []byte(LogoutsRequest)), &news); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(h.logouts.merge(news, h.now()))
}
