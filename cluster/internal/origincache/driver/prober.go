package driver

import (
	"context"
	"errors"
	"sync"
	"time"

	"duva/cluster/internal/origincache/driver/changes"
	"duva/cluster/internal/outbound"
)

// The pause between two probes of an address has these limits. Barriers shorten it.
const (
	minProbePause = 250 * time.Millisecond
	maxProbePause = 2 * time.Second
)

// prober tests again and again whether a new connection to an address reaches the followed server.
type prober struct {
	wake chan struct{} // has a value if a barrier wants a probe

	mu          sync.Mutex
	probes      changes.Probes
	wrongServer error // the result of the last probe that has reached a server
}

// startProber calls probe until ctx ends. Its cause is then the result for all barriers.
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

// await calls done, in a goroutine of its own, with the result of a probe that began at a time or later.
func (p *prober) await(since time.Time, done func(error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probes.Await(since, func(err error) { go done(err) })
	if p.probes.Wanted() {
		outbound.Signal(p.wake)
	}
}

// fault returns an error if the address is known to lead to another server.
func (p *prober) checkServer() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wrongServer
}
