//go:build processes

package processes

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"
)

// breakFor draws faults for some time, and repairs them all.
func (s *servers) breakFor(d time.Duration, r *rand.Rand) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		pause(time.Duration(r.IntN(1500)) * time.Millisecond)
		length := 100 * time.Millisecond << r.IntN(6) // up to 3.2 s
		fault, repair := s.breakSomething(r)
		s.t.Logf("%s for %v", fault, length)
		pause(length)
		repair()
	}
	s.awaitWrites()
}

// breakSomething draws a fault, and returns its description and the repair.
func (s *servers) breakSomething(r *rand.Rand) (fault string, repair func()) {
	n := len(s.procs)
	hit := r.Perm(n)[:[]int{1, 1, 1, 2, n}[r.IntN(5)]]
	kinds := 2
	if s.network != nil {
		kinds = 6
	}
	switch r.IntN(kinds) {
	case 0:
		for _, i := range hit {
			s.kill(i)
		}
		return fmt.Sprintf("servers %v are dead", hit), func() {
			for _, i := range hit {
				s.start(i)
			}
		}
	case 1:
		for _, i := range hit {
			s.procs[i].Signal(syscall.SIGSTOP)
		}
		return fmt.Sprintf("servers %v stand still", hit), func() {
			for _, i := range hit {
				s.procs[i].Signal(syscall.SIGCONT)
			}
		}
	}
	return s.network.breakSomething(r)
}
