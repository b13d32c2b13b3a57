//go:build clients && interop

package interop

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cache/script"
	"duva/resp"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// mirror is a server that sends each command of its clients to redis-server and to Duva. It compares the replies, and regularly
// all keys. Clients receive the replies of redis-server. Both servers run all commands in the same order and at the same time: their
// clocks stand still while a command runs.
type mirror struct {
	t        *testing.T
	listener net.Listener
	address  [2]string // of redis-server and Duva
	look     [2]*testClient

	micros atomic.Int64 // the time of both servers
	clock  *os.File     // contains it, for redis-server

	mu       sync.Mutex    // held while a command runs
	skipped  time.Duration // by DEBUG SLEEP
	db       string        // the database that clients selected last
	commands int
	last     []string          // the last commands, for the failure message
	scripts  map[string]string // texts by digest
	adapted  map[string]string // digests of the scripts that run, by those that the clients know
	ran      map[string]int    // by digest
	faults   int
}

const (
	mirrorFaults = 5  // later faults are probably consequences
	keysEvery    = 10 // commands
)

var servers = [2]string{"redis-server", "Duva"}

func startMirror(t *testing.T) *mirror {
	dir, err := os.MkdirTemp("", "mirror") // t.TempDir is too long for a socket's name
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	m := &mirror{t: t, db: "0", scripts: map[string]string{}, adapted: map[string]string{}, ran: map[string]int{}}
	m.clock, err = os.Create(filepath.Join(dir, "clock"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = m.clock.Close() })
	m.tick()

	library := filepath.Join(dir, "clock.so")
	out, err := exec.Command("gcc", "-x", "c", "-O1", "-shared", "-fPIC", "-o", library, "testdata/clients/clock.c.txt").CombinedOutput()
	require.NoError(t, err, "%s", out)
	m.address[0] = filepath.Join(dir, "s")
	redis := exec.Command(redistest.Redis(t), "--port", "0", "--unixsocket", m.address[0], "--save", "", "--enable-debug-command", "yes", "--dir", dir,
		"--hash-max-listpack-value", "1000000") // the order of small hashes is defined
	redis.Env = append(os.Environ(), "LD_PRELOAD="+library, "TEST_CLOCK="+m.clock.Name())
	proctest.StartServer(t, redis)

	wallClock = func() time.Time { return time.UnixMicro(m.micros.Load()) }
	m.address[1] = startNode(t, "unix", "--save", "", "--enable-debug-command", "yes").addr.String()
	wallClock = nil
	for i := range m.look {
		m.look[i] = dial(t, "unix", m.address[i])
	}

	m.listener, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var clients sync.WaitGroup
	clients.Go(func() {
		for {
			c, err := m.listener.Accept()
			if err != nil {
				return
			}
			clients.Go(func() { m.serve(c) })
		}
	})
	t.Cleanup(func() {
		_ = m.listener.Close()
		clients.Wait()
	})
	return m
}

// tick sets both clocks to the present time, in whole milliseconds. At the very millisecond of its deadline a key still exists in Redis, but
// no longer in Duva. The clocks skip such a millisecond.
// Within a millisecond they move by a small step, because Duva would not show one TIME to two scripts.
func (m *mirror) tick() {
	const step = 10 // microseconds
	next := m.micros.Load() + step
	now := max(time.Now().Add(m.skipped).UnixMilli(), next/1000)
	if now*1000 < next {
		m.setClocks(next)
		return
	}
	if m.look[0] != nil {
		m.look[0].do("SELECT", m.db)
		for m.look[0].do("EVAL", `for _, key in ipairs(redis.call('KEYS', '*')) do if redis.call('PEXPIRETIME', key) == tonumber(ARGV[1]) then return 1 end end`, "0", strconv.FormatInt(now, 10)) == ":1\r\n" {
			now++
		}
	}
	m.setClocks(now * 1000)
}

func (m *mirror) setClocks(micros int64) {
	m.micros.Store(micros)
	_, err := m.clock.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(micros)), 0)
	require.NoError(m.t, err)
}

// serve runs the commands of one client.
func (m *mirror) serve(c net.Conn) {
	defer c.Close()
	var to [2]net.Conn
	var from [2]*bufio.Reader
	for i := range to {
		s, err := net.Dial("unix", m.address[i])
		if err != nil {
			return // the test has ended
		}
		defer s.Close()
		to[i], from[i] = s, bufio.NewReader(s)
	}
	in, listens := bufio.NewReader(c), false
	for {
		raw, err := proctest.ReadReply(in)
		if err != nil {
			return
		}
		args := wordsOf(raw)
		switch name := strings.ToLower(args[0]); {
		case listens:
			_, err = to[0].Write(raw)
		case strings.HasSuffix(name, "subscribe"):
			listens = true
			if _, err = to[0].Write(raw); err == nil {
				go func() {
					_, _ = from[0].WriteTo(c)
					_ = c.Close()
				}()
			}
		case name == "hello":
			_, err = c.Write(resp.AppendError(nil, "ERR unknown command 'HELLO'")) // then the client uses RESP2
		default:
			var reply []byte
			if reply, err = m.run(to, from, name, args); err == nil {
				_, err = c.Write(reply)
			}
		}
		if err != nil {
			return
		}
	}
}

func wordsOf(request []byte) (args []string) {
	v, _, err := resp.Decode(request)
	if err != nil || len(v.List) == 0 {
		return []string{string(request)}
	}
	for _, a := range v.List {
		args = append(args, string(a.Text))
	}
	return args
}

// aboutServer has the commands that only redis-server answers.
var aboutServer = []string{"acl", "client", "cluster", "command", "config", "info", "memory", "quit", "slowlog"}

// scansAll finds SCAN in scripts. It gets a COUNT, because its cursors belong to one server.
var scansAll = regexp.MustCompile(`(?i)["']scan["'], *[^,]+,`)

// takesAny finds SMEMBERS and KEYS in scripts, which return members in the order of the server's tables. The scripts get them sorted.
var takesAny = regexp.MustCompile(`(?i)\b(redis\.call|rcall)\(["'](smembers|keys)["'],[^()]*\)`)

// run runs a command on both servers, and returns the reply of redis-server.
func (m *mirror) run(to [2]net.Conn, from [2]*bufio.Reader, name string, args []string) (reply []byte, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tick()
	if name == "debug" && strings.EqualFold(args[1], "sleep") {
		seconds, err := time.ParseDuration(args[2] + "s")
		m.skipped += seconds
		return resp.AppendSimple(nil, "OK"), err
	}
	sent := m.adapt(name, args)
	request, blocks := resp.AppendCommandString(nil, args...), blocking(name, args)
	if blocks {
		// In a transaction the command does not wait.
		request = slices.Concat([]byte("MULTI\r\n"), request, []byte("EXEC\r\n"))
	}
	var replies [2][]byte
	for i := range to {
		if i == 1 && slices.Contains(aboutServer, name) {
			return replies[0], nil
		}
		if _, err := to[i].Write(request); err != nil {
			return nil, err
		}
		if blocks {
			for range 2 {
				if _, err := proctest.ReadReply(from[i]); err != nil {
					return nil, err
				}
			}
		}
		if replies[i], err = proctest.ReadReply(from[i]); err != nil {
			return nil, err
		}
	}
	m.note(name, args)
	if want, got := string(replies[0]), string(replies[1]); !m.alike(name, args, want, got) {
		m.fault("the replies differ:\n%s: %q\n%s: %q", servers[0], want, servers[1], got)
	}
	if m.commands%keysEvery == 0 {
		m.compareKeys()
	}
	if blocks {
		replies[0] = replies[0][len("*1\r\n"):]
		if slices.Contains([]string{"$-1\r\n", "*-1\r\n"}, string(replies[0])) {
			m.mu.Unlock()
			<-time.After(time.Millisecond) // the client may ask again at once
			m.mu.Lock()
		}
	}
	if sent != "" {
		replies[0] = resp.AppendBulkString(nil, sent)
	}
	return replies[0], nil
}

// adapt changes the scripts in a command so that their results do not depend on the order of a server's tables. Clients know the scripts by
// the digests of their own texts. adapt returns this digest for SCRIPT LOAD.
func (m *mirror) adapt(name string, args []string) (digest string) {
	var text *string
	switch {
	case name == "eval":
		text = &args[1]
	case name == "script" && strings.EqualFold(args[1], "load"):
		text = &args[2]
	case strings.HasPrefix(name, "evalsha"):
		if sha, ok := m.adapted[strings.ToLower(args[1])]; ok {
			args[1] = sha
		}
		return ""
	default:
		return ""
	}
	digest = script.Digest([]byte(*text))
	*text = scansAll.ReplaceAllString(*text, `$0 "COUNT", 1000000,`)
	*text = takesAny.ReplaceAllString(*text, `(function(t) table.sort(t) return t end)($0)`)
	m.adapted[digest] = script.Digest([]byte(*text))
	if name == "eval" {
		return ""
	}
	return digest
}

func blocking(name string, args []string) bool {
	return slices.Contains([]string{"blpop", "brpop", "blmpop", "bzpopmin", "bzpopmax", "bzmpop", "blmove", "brpoplpush"}, name) ||
		strings.HasPrefix(name, "xread") && slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "block") })
}

// hasNoOrder finds commands that return keys or members in the order of the server's tables.
var hasNoOrder = regexp.MustCompile(`(?i)\b(keys|scan|sscan|hscan|smembers|sdiff|sinter|sunion|hgetall|hkeys|hvals)\b["']`)

// asksMemory finds commands whose reply depends on the memory of values, which the servers store differently.
var asksMemory = regexp.MustCompile(`(?i)["']memory["']`)

// alike compares two replies to a command.
func (m *mirror) alike(name string, args []string, want, got string) bool {
	text := `"` + name + `"`
	if strings.HasPrefix(name, "eval") {
		text = m.scripts[m.digest(name, args)]
	}
	return want == got || hasNoOrder.MatchString(text) && unordered(want, got) || asksMemory.MatchString(text) && shape(want, got) || sameNumbers(decoded(want), decoded(got))
}

// sameNumbers reports whether two replies differ only in the format of numbers. Duva prints as few digits as possible.
func sameNumbers(want, got resp.Value) bool {
	if want.Kind != got.Kind || want.Null != got.Null || want.Int != got.Int || len(want.List) != len(got.List) {
		return false
	}
	for i := range want.List {
		if !sameNumbers(want.List[i], got.List[i]) {
			return false
		}
	}
	if string(want.Text) == string(got.Text) {
		return true
	}
	a, err1 := strconv.ParseFloat(string(want.Text), 64)
	b, err2 := strconv.ParseFloat(string(got.Text), 64)
	return err1 == nil && err2 == nil && a == b
}

// digest returns the digest of the script that a command runs.
func (m *mirror) digest(name string, args []string) string {
	if name == "eval" {
		return script.Digest([]byte(args[1]))
	}
	return strings.ToLower(args[1])
}

// note remembers a command, and the text of a script.
func (m *mirror) note(name string, args []string) {
	m.commands++
	if len(m.last) > keysEvery {
		m.last = m.last[1:]
	}
	shown := slices.Clone(args)
	if strings.HasPrefix(name, "eval") {
		shown[0], shown[1] = "EVALSHA", m.digest(name, args)
		m.ran[shown[1]]++
	}
	m.last = append(m.last, fmt.Sprintf("%.3000q", shown))
	switch name {
	case "select":
		m.db = args[1]
	case "script":
		if strings.EqualFold(args[1], "load") {
			m.scripts[script.Digest([]byte(args[2]))] = args[2]
		}
	case "eval":
		m.scripts[shown[1]] = args[1]
	}
}

// compareKeys compares all keys of the selected database, their values and their deadlines.
func (m *mirror) compareKeys() {
	var names [2][]string
	var values [2][]string
	for i, p := range m.look {
		p.do("SELECT", m.db)
		names[i] = wordsOf([]byte(p.do("KEYS", "*")))
		if slices.Sort(names[i]); strings.HasPrefix(names[i][0], "*0") {
			names[i] = nil
		}
	}
	if !slices.Equal(names[0], names[1]) {
		m.fault("the keys differ:\n%s: %q\n%s: %q", servers[0], names[0], servers[1], names[1])
		return
	}
	if len(names[0]) == 0 {
		return
	}
	for i, p := range m.look {
		values[i] = wordsOf([]byte(p.do(append([]string{"DEBUG", "DIGEST-VALUE"}, names[0]...)...)))
		var ask strings.Builder
		for _, key := range names[0] {
			ask.WriteString(request("PEXPIRETIME", key))
		}
		p.send(ask.String())
		for k := range names[0] {
			values[i][k] += " deadline " + p.read()
		}
	}
	for k, key := range names[0] {
		if values[0][k] != values[1][k] && !m.sameSortedSets(key) && !m.sameButForDigits(key) {
			m.fault("the key %q differs:\n%s: %s%.3000q\n%s: %s%.3000q", key, servers[0], values[0][k], m.content(0, key), servers[1], values[1][k], m.content(1, key))
			return
		}
	}
}

// sameSortedSets reports whether a key has equal sorted sets and deadlines on both servers. Their digests depend on the digits of the scores.
func (m *mirror) sameSortedSets(key string) bool {
	return m.look[0].do("TYPE", key) == "+zset\r\n" && sameNumbers(decoded(m.content(0, key)), decoded(m.content(1, key))) &&
		m.look[0].do("PEXPIRETIME", key) == m.look[1].do("PEXPIRETIME", key) && m.look[1].do("TYPE", key) == "+zset\r\n"
}

// content returns the value of a key in a readable form.
func (m *mirror) content(server int, key string) string {
	p := m.look[server]
	switch p.do("TYPE", key) {
	case "+string\r\n":
		return p.do("GET", key)
	case "+list\r\n":
		return p.do("LRANGE", key, "0", "-1")
	case "+set\r\n":
		return p.do("SMEMBERS", key)
	case "+hash\r\n":
		return p.do("HGETALL", key)
	case "+zset\r\n":
		return p.do("ZRANGE", key, "0", "-1", "WITHSCORES")
	}
	return p.do("XRANGE", key, "-", "+")
}

func (m *mirror) fault(format string, args ...any) {
	if m.faults++; m.faults > mirrorFaults {
		return
	}
	text := ""
	if command := m.last[len(m.last)-1]; strings.HasPrefix(command, `["EVALSHA"`) {
		text = "the script of the last command:\n" + m.scripts[strings.ToLower(strings.Split(command, `"`)[3])] + "\n"
	}
	m.t.Errorf("after %d commands "+format+"\nthe last commands:\n%s\n%s", slices.Concat([]any{m.commands}, args, []any{strings.Join(m.last, "\n"), text})...)
}
