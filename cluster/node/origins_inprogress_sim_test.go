package node_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
	"duva/config"
)

// busyService is a web service that replies 409 to each write of the value "old" while it is busy.
type busyService struct {
	*nodetest.Origin
	silent bool // the next such write gets no answer instead
	busy   bool
	values []string // that it has accepted
}

func (s *busyService) Store(_ string, _, _ uint64, writes []origin.Write, done func(int, error)) {
	switch value := string(writes[0].Value); {
	case value == "old" && s.silent:
		s.silent = false
		done(0, origin.Unanswered{Reason: errors.New("no answer")})
	case value == "old" && s.busy:
		done(0, origin.WebConflict{Reason: "409 Conflict"})
	default:
		s.values = append(s.values, value)
		done(-1, nil)
	}
}

func TestAWriteThatIsStillInProgressIsNotOvertaken(t *testing.T) {
	for _, tt := range []struct {
		name, mode       string
		silent, failover bool
		busyFor          time.Duration
		want             string
	}{
		{"first attempt", "behind", false, false, 5 * time.Second, "new"},
		{"in progress", "behind", true, false, 20 * time.Second, "old new"},
		{"real conflict", "behind", true, false, 40 * time.Second, "new"},
		{"in progress after a failover", "behind", true, true, 20 * time.Second, "old new"},
		{"real conflict after a failover", "behind", true, true, 40 * time.Second, "new"},
		{"first attempt", "through", false, false, 5 * time.Second, "new"},
		{"in progress", "through", true, false, 20 * time.Second, "old new"},
		{"real conflict", "through", true, false, 40 * time.Second, "new"},
	} {
		var service *busyService
		var cluster *fakeCluster
		start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
			service = &busyService{Origin: ports.Origins[0].(*nodetest.Origin), silent: tt.silent, busy: true}
			ports.Origins = []origin.Origin{service}
			cluster = newFakeCluster(sys, cfg, ports, node.NewSingle)
			return cluster.node
		}
		o := nodetest.Options{Seeds: 1, Node: start, Settings: append(withOrigin("write "+tt.mode), "--shards", "1")}
		o.Settings = append(o.Settings, "--appendonly", "yes")
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			waitForLog(w)
			w.RunFor(2 * time.Second)
			w.Pipeline(words("SET row:a old")).Wait()
			w.RunFor(2 * time.Second)
			if tt.failover {
				cluster.after(time.Millisecond, func() {
					cluster.lead(0, false)
					cluster.lead(0, true)
				})
			}
			w.RunFor(tt.busyFor)
			service.busy = false
			w.RunFor(2 * time.Second)
			w.Pipeline(words("SET row:a new")).Wait()
			w.RunFor(2 * time.Second)
			assert.Equal(t, words(tt.want), service.values, "write %s: %s", tt.mode, tt.name)
		})
	}
}
