package driver

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/config"
)

var errCrowded = errors.New("too many sessions")

// lockedServer answers pings after a while, and loads never. A session outlasts its client's timeout.
type lockedServer struct {
	most              int32
	sessions, refused atomic.Int32
}

type lockedConn struct {
	Conn
	server *lockedServer
	socket *outbound.Conn
}

func (s *lockedServer) open(t *testing.T, connections int) *Origin {
	driver := Driver(func(running context.Context, _ string) (Dialer, error) {
		return func() (Conn, error) {
			if s.sessions.Add(1) > s.most {
				s.sessions.Add(-1)
				s.refused.Add(1)
				return nil, errCrowded
			}
			return &lockedConn{server: s, socket: &outbound.Conn{Running: running, Opened: time.Now()}}, nil
		}, nil
	})
	o, err := driver.Open(config.Origin{Timeout: time.Second, Connections: connections}, nil)
	require.NoError(t, err)
	t.Cleanup(o.Close)
	return o.(*Origin)
}

func (c *lockedConn) Wire() *outbound.Conn             { return c.socket }
func (c *lockedConn) Triggers(*Origin) (string, error) { return "", nil }

func (c *lockedConn) Ping(time.Time) error {
	outbound.Sleep(c.socket.Running, time.Millisecond)
	return nil
}

func (c *lockedConn) Load(batch []*Load) ([]*Load, error) {
	outbound.Sleep(c.socket.Running, time.Until(batch[0].Deadline))
	return batch, outbound.ErrNoAnswer
}

func (c *lockedConn) List(*Origin, string, []byte, time.Time) ([][]byte, []byte, error) {
	return nil, nil, outbound.ErrNoAnswer
}

func (c *lockedConn) Close() error {
	outbound.Sleep(c.socket.Running, 3*time.Second)
	c.server.sessions.Add(-1)
	return nil
}

func TestAConnectionCountsUntilItsSessionHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &lockedServer{most: 2}
		l := server.open(t, 2)
		for range 20 {
			l.List("*", nil, func([][]byte, []byte, error) {})
			l.Triggers(func(string, error) {})
			began, failed := time.Now(), make(chan error)
			l.Load(origin.Key{}, func(_ origin.Found, err error) { failed <- err })
			require.ErrorContains(t, <-failed, "no answer")
			require.Equal(t, l.Settings.Timeout, time.Since(began), "a load does not wait for the end of a session")
		}
		assert.Zero(t, server.refused.Load())
	})
}

func TestAPoolMakesRoomForAProbeButKeepsItsLastConnection(t *testing.T) {
	for most, want := range map[int32]error{1: errCrowded, 2: nil} {
		synctest.Test(t, func(t *testing.T) {
			l, checked := (&lockedServer{most: most}).open(t, 8), make(chan error)
			for range most {
				l.Check(origin.Key{}, func(err error) { checked <- err })
			}
			for range most {
				require.NoError(t, <-checked)
			}
			synctest.Wait()
			primary := &Primary{TooManyConns: func(err error) bool { return err == errCrowded }}
			assert.ErrorIs(t, primary.Examine(l), want)
		})
	}
}

func TestHangUpAbortsUntilTheSessionEnds(t *testing.T) {
	for name, tt := range map[string]struct {
		abandoned, reachable bool
		needed, want         int // aborts
		received             string
	}{
		"idle":         {false, true, 0, 0, "bye"},
		"still busy":   {false, true, 1, 1, "bye"},
		"abandoned":    {true, true, 3, 3, ""},
		"out of reach": {true, false, 3, 1, ""},
		"lost":         {true, true, 99, int(hangUpTimeout / abortPeriod), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			c, received, aborts := outbound.NewConn(t.Context(), client), make(chan []byte), 0
			c.Abandoned.Store(tt.abandoned)
			go func() {
				text, _ := io.ReadAll(io.LimitReader(server, 3))
				if tt.needed == 0 {
					server.Close()
				}
				received <- text
			}()
			require.NoError(t, HangUp(c, []byte("bye"), func(ctx context.Context) bool {
				outbound.Sleep(ctx, time.Millisecond)
				if aborts++; aborts == tt.needed {
					server.Close()
				}
				return tt.reachable
			}))
			assert.Equal(t, tt.want, aborts, name)
			assert.Equal(t, tt.received, string(<-received), name)
		})
	}
}
