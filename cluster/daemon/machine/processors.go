package machine

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster"
)

// Processors returns the port through which a member of a cluster chooses how many processors it uses.
func Processors() cluster.Processors {
	var wanted atomic.Int64
	var changing sync.Mutex
	return cluster.Processors{
		Most: runtime.GOMAXPROCS(0),
		Set: func(n int) {
			wanted.Store(int64(n))
			go func() { // because GOMAXPROCS waits for the garbage collector
				changing.Lock()
				defer changing.Unlock()
				runtime.GOMAXPROCS(int(wanted.Load()))
			}()
		},
		Used: func() time.Duration {
			user, system := cpuTime()
			return user + system
		},
	}
}
