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

// shareTime is the time for which an answer of fanOut is used again. The tests raise it.
var shareTime = 900 * time.Millisecond

// fanOut runs commands on several nodes and returns the results of each, or {"error": text}. The commands must not change anything. The
// overview of the console asks once a second. Browsers with the same user and the same question share the answer, so ten of them cost
// little more than one.
func (h *Handler) fanOut(w http.ResponseWriter, r *http.Request, v *localClient) {
	question, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytes))
	var in struct {
		Nodes    []string // ids; "": this node
		Commands [][]argument
	}
	if err == nil {
		err = json.Unmarshal(question, &in)
	}
	if err != nil || len(in.Commands) > runCommands || len(in.Nodes) > raft.MaxMembers {
		http.Error(w, "the request is not valid", http.StatusBadRequest)
		return
	}
	h.describe(w.Header(), v)
	v.left = 0
	_, _ = w.Write(h.answers.get(strings.Join(v.hello, "\x00")+"\x00"+string(question), func() []byte {
		ctx, cancel := context.WithTimeout(h.backend.Running(), runTime) // that of the request would end the answer of others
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
		text, _ := json.Marshal(answers) // it cannot fail: the answers have only texts, numbers and lists
		return text
	}))
}

// mostShared is the largest number of answers that are kept. Further questions get an answer of their own.
const mostShared = 64

// fanOutCache has the answers that were given within shareTime, by user and question.
type fanOutCache struct {
	mu      sync.Mutex
	answers map[[sha256.Size]byte]*sharedAnswer
}

type sharedAnswer struct {
	once sync.Once
	text []byte
}

// get returns the answer to a question. If there is none, it calls answer, and others with the same question wait for it.
func (s *fanOutCache) get(question string, answer func() []byte) []byte {
	key := sha256.Sum256([]byte(question))
	s.mu.Lock()
	a := s.answers[key]
	if a == nil && len(s.answers) >= mostShared {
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
		defer time.AfterFunc(shareTime, func() { // also after a panic
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.answers, key)
		})
		a.text = answer()
	})
	return a.text
}
