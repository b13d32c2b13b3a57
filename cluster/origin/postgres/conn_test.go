package postgres

import (
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
	"duva/config/pgurl"
)

// The machine of a test may stop for seconds.
func init() { outbound.ConnectTime = time.Minute }

// replay is a PostgreSQL server that repeats conversations, which a real one has recorded, on each connection. It returns
// its address.
func replay(t *testing.T, conversations ...string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	var lines []string
	for _, name := range conversations {
		text, err := os.ReadFile("pgwire/testdata/" + name + ".txt")
		require.NoError(t, err)
		lines = append(lines, strings.Split(strings.TrimSpace(string(text)), "\n")[1:]...)
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				for _, line := range lines {
					text, err := strconv.Unquote(line[2:])
					if !assert.NoError(t, err) {
						return
					}
					if line[0] == '<' {
						_, _ = io.WriteString(conn, text)
						continue
					}
					got := make([]byte, len(text))
					if _, err := io.ReadFull(conn, got); err != nil || !assert.Equal(t, text, string(got)) {
						return
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}

func TestPostgresConnectionsAreReplaced(t *testing.T) {
	line := config.Origin{Pattern: "user:*", Table: "users", Timeout: time.Minute, Connections: 1}
	load := func(o origin.Origin) (found origin.Found, err error) {
		done := make(chan struct{})
		o.Load(origin.Key{Name: []byte("user:42"), Stars: [][]byte{[]byte("42")}}, func(f origin.Found, e error) {
			found, err = f, e
			close(done)
		})
		<-done
		return found, err
	}
	line.URL = "postgres://ada@" + replay(t, "login-trust", "session", "prepare", "load", "load") + "/shop?sslmode=disable"
	o, err := driver.Driver(Driver).Open(line, nil)
	require.NoError(t, err)
	for range 5 { // the server closes each connection after two loads
		found, err := load(o)
		require.NoError(t, err)
		assert.Equal(t, `{"id":42,"name":"Ada"}`, string(found.Value))
	}
	o.Close()
	_, err = load(o)
	assert.Equal(t, origin.ErrClosed, err)

	line.URL = "postgres://ada@" + replay(t, "login-trust", "session", "prepare") + "/shop?sslmode=disable"
	o, err = driver.Driver(Driver).Open(line, nil)
	require.NoError(t, err)
	defer o.Close()
	_, err = load(o)
	assert.Error(t, err, "a new connection that ends is a failure") // a reset, or the end of the stream
}

func TestALoginWithoutTLSNeedsConsent(t *testing.T) {
	for mode, allowed := range map[string]bool{"allow": true, "prefer": true, "require": false, "verify-ca": false} {
		socket := new(scripted)
		socket.out.WriteByte('N')
		_, _, err := (&database{target: &pgurl.Target{TLS: mode}}).upgrade(t.Context(), socket, pgurl.Host{})
		assert.Equal(t, allowed, err == nil, "%s: %v", mode, err)
	}
}

func TestAnAbsentRowIsDoubtedAfterAnErrorOrAWhile(t *testing.T) {
	p := new(prepared)
	doubts := func(age time.Duration, failed bool) bool {
		return p.mayBeStale(&driver.Load{Origin: new(driver.Origin), Deadline: p.checked.Add(age)}, pgwire.Answer{}, failed)
	}
	assert.False(t, doubts(0, true))
	assert.True(t, doubts(time.Millisecond, true))
	assert.False(t, doubts(maxTypesAge, false))
	assert.True(t, doubts(2*maxTypesAge, false))
}
