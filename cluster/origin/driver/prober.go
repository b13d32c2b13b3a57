package driver

import (
	"context"
	"errors"
	"sync"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver/changes"
)

// Probes of an address are maxProbePause apart, or as little as minProbePause if a barrier (see Feed) is waiting for
// one.
const (
	minProbePause = 250 * time.Millisecond
	maxProbePause = 2 * time.Second
)

// prober periodically checks that a new connection to an address still reaches the followed server.
type prober struct {
	wake chan struct{} // signaled to request an early probe

	mu          sync.Mutex
	probes      changes.Probes
	wrongServer error // result of the last probe that reached a server
}

// startProber calls probe repeatedly until ctx is canceled. After that, all barriers fail with the context's cause.
func startProber(ctx context.Context, probe func() error) *prober {
	p := &prober{wake: make(chan struct{}, 1)}
	context.AfterFunc(ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.probes.End(context.Cause(ctx))
	})
	go p.run(ctx, probe)
	return p
}

func (p *prober) run(ctx context.Context, probe func() error) {
	for ctx.Err() == nil {
		began := time.Now()
		p.note(began, probe())
		outbound.Sleep(ctx, minProbePause)
		select {
		case <-p.wake:
		case <-time.After(maxProbePause - minProbePause):
		case <-ctx.Done():
		}
	}
}

func (p *prober) note(began time.Time, result error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if result == nil || errors.Is(result, errWrongServer) {
		p.wrongServer = result
	}
	p.probes.Note(began, result)
}

// await calls done, on its own goroutine, with the result of a probe that began no earlier than since.
func (p *prober) await(since time.Time, done func(error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probes.Await(since, func(err error) { go done(err) })
	if p.probes.Wanted() {
		outbound.Signal(p.wake)
	}
}

// checkServer returns an error if the address is known to lead to another server.
func (p *prober) checkServer() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wrongServer
}
