package console

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"duva/raft"
)

// shareTime is how long a response from fanOut is reused. Tests raise it.
var shareTime = 900 * time.Millisecond

// fanOut runs read-only commands on several nodes, and returns each node's results, or {"error": text}. The console's
// overview calls it once a second. Browsers that send the same request as the same user share one response, so ten of
// them cost little more than one.
func (h *Handler) fanOut(w http.ResponseWriter, r *http.Request, v *localClient) {
	question, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytes))
	var in struct {
		Nodes    []string // node IDs, with "" for this node
		Commands [][]argument
	}
	if err == nil {
		err = json.Unmarshal(question, &in)
	}
	if err != nil || len(in.Commands) > maxCommands || len(in.Nodes) > raft.MaxMembers {
		http.Error(w, "the request is not valid", http.StatusBadRequest)
		return
	}
	h.describe(w.Header(), v)
	v.unlockedSeconds = 0
	_, _ = w.Write(h.answers.get(strings.Join(v.hello, "\x00")+"\x00"+string(question), func() []byte {
		ctx, cancel := context.WithTimeout(h.backend.Running(), runTime) // not r.Context: others share the response
		defer cancel()
		answers := make([]any, len(in.Nodes))
		var all sync.WaitGroup
		for i, id := range in.Nodes {
			if id == "" {
				continue
			}
			all.Go(func() {
				e, err := v.dial(ctx, h.backend, id)
				if err != nil {
					answers[i] = failure(err.Error())
					return
				}
				defer e.close()
				answers[i] = h.runAll(ctx, v, e, in.Commands)
			})
		}
		for i, id := range in.Nodes {
			if id == "" {
				answers[i] = h.runAll(ctx, v, v, in.Commands)
			}
		}
		all.Wait()
		text, _ := json.Marshal(answers) // the results always marshal
		return text
	}))
}

// maxShared is the maximum number of cached responses. Further requests get an uncached response.
const maxShared = 64

// fanOutCache holds the responses from the last shareTime, by user and request.
type fanOutCache struct {
	mu      sync.Mutex
	answers map[[sha256.Size]byte]*sharedAnswer
}

type sharedAnswer struct {
	once sync.Once
	text []byte
}

// get returns the cached response for a question. On a miss it calls answer, and concurrent callers with the same
// question wait for the result.
func (s *fanOutCache) get(question string, answer func() []byte) []byte {
	key := sha256.Sum256([]byte(question))
	s.mu.Lock()
	a := s.answers[key]
	if a == nil && len(s.answers) >= maxShared {
		s.mu.Unlock()
		return answer()
	}
	if a == nil {
		if s.answers == nil {
			s.answers = map[[sha256.Size]byte]*sharedAnswer{}
		}
		a = new(sharedAnswer)
		s.answers[key] = a
	}
	s.mu.Unlock()
	a.once.Do(func() {
		defer time.AfterFunc(shareTime, func() { // deferred so that it also runs after a panic
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.answers, key)
		})
		a.text = answer()
	})
	return a.text
}
