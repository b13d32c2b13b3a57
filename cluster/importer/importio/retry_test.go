package importio

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/rdb"
	"duva/resp"
)

// flakyLeader refuses some writes.
type flakyLeader struct {
	refuses func(write int) bool // the first write has the number 1
	forgets bool                 // it loses all keys at a refusal
	full    bool                 // it refuses all writes for lack of memory

	mu      sync.Mutex
	writes  int
	keys    map[string]bool
	library string // the code of the library "lib", or "" if there is none
}

func (l *flakyLeader) serve(conn net.Conn) {
	var p resp.Parser
	for n, err := conn.Read(p.Buffer()); err == nil; n, err = conn.Read(p.Buffer()) {
		p.Filled(n)
		for args, _ := p.Next(); args != nil; args, _ = p.Next() {
			_, _ = io.WriteString(conn, l.reply(args))
		}
	}
}

func (l *flakyLeader) reply(args [][]byte) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch string(args[0]) {
	case "INFO":
		info := fmt.Sprintf("evicted_keys:0\r\ndb0:keys=%d,expires=0\r\n", len(l.keys))
		return fmt.Sprintf("$%d\r\n%s\r\n", len(info), info)
	case "MEMORY":
		return "$-1\r\n"
	case "FUNCTION":
		if string(args[1]) == "LIST" {
			return fmt.Sprintf("*1\r\n*2\r\n+library_code\r\n$%d\r\n%s\r\n", len(l.library), l.library)
		}
		if l.library != "" && string(args[2]) != "REPLACE" {
			return "-ERR Library 'lib' already exists\r\n"
		}
		l.library = string(args[len(args)-1])
	case "DEL":
		delete(l.keys, string(args[1]))
	case "SET":
		if l.full {
			return "-" + cache.ErrMemory + "\r\n"
		}
		l.writes++
		if l.refuses(l.writes) {
			if l.forgets {
				clear(l.keys)
			}
			return "-CLUSTERDOWN no leader\r\n"
		}
		l.keys[string(args[1])] = true
	}
	return "+OK\r\n"
}

func (l *flakyLeader) server(t *testing.T) *Server {
	cfg, err := config.Load([]string{"--shards", "1", "--dir", t.TempDir()}, nil, nil)
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	sys := actor.New(actor.Options{Logger: log})
	t.Cleanup(func() { sys.Stop() })
	s := &Server{Node: node.New(sys, cfg, node.Ports{Logger: log}), Log: log, Running: t.Context()}
	s.Group = new(sync.WaitGroup)
	s.Dial = func(context.Context, int) (net.Conn, error) {
		near, far := net.Pipe()
		s.Group.Go(func() { l.serve(far) })
		return near, nil
	}
	t.Cleanup(s.Group.Wait)
	return s
}

func TestARestoreWritesOnlyItsFailedKeysAgain(t *testing.T) {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	w.Write(rdb.AppendHeader(nil, rdb.Header{}))
	for i := range 64 {
		w.Write(new(rdb.Encoder).AppendString(nil, []byte(strconv.Itoa(i)), []byte("v"), 0))
	}
	require.NoError(t, w.Finish())
	for name, tt := range map[string]struct {
		refuses      func(int) bool
		forgets      bool
		writes, keys int
	}{
		"half of each pass": {func(n int) bool { return n%2 == 0 }, false, 127, 64},
		"a loss of keys":    {func(n int) bool { return n == 10 }, true, 64 + 1 + 64, 64},
		"no progress":       {func(n int) bool { return n > 60 }, false, 60 + 4*restoreTries, 60},
	} {
		for _, atStart := range []bool{false, true} {
			l := &flakyLeader{refuses: tt.refuses, forgets: tt.forgets, keys: map[string]bool{}}
			s, dump := l.server(t), io.NewSectionReader(bytes.NewReader(file.Bytes()), 0, int64(file.Len()))
			var err error
			if atStart {
				_, err = s.Fill(t.Context(), dump, func(int64) {})
			} else {
				_, err = s.Restore(t.Context(), dump, Replace, func([][]byte) bool { return true })
			}
			assert.Equal(t, tt.keys == 64, err == nil, "%s: %v", name, err)
			assert.Equal(t, tt.writes, l.writes, name)
			assert.Len(t, l.keys, tt.keys, name)
		}
	}
}

func TestARetryReplacesALibraryOnlyOnRequest(t *testing.T) {
	const dumped, other = "#!lua name=lib\n-- dumped", "#!lua name=lib\n-- other"
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	w.Write(rdb.AppendHeader(nil, rdb.Header{}))
	w.Write(new(rdb.Encoder).AppendFunction(nil, []byte(dumped)))
	w.Write(new(rdb.Encoder).AppendString(nil, []byte("k"), []byte("v"), 0))
	require.NoError(t, w.Finish())
	for name, tt := range map[string]struct {
		how           Existing
		before, after string
		err           error
	}{
		"a different library": {Refuse, other, other, errDefinitions},
		"the same library":    {Refuse, dumped, dumped, nil},
		"no library":          {Refuse, "", dumped, nil},
		"replace":             {Replace, other, dumped, nil},
	} {
		for failures := range 2 {
			t.Run(fmt.Sprintf("%s, %d failures", name, failures), func(t *testing.T) {
				refuses := func(n int) bool { return n <= failures }
				l := &flakyLeader{refuses: refuses, keys: map[string]bool{}, library: tt.before}
				dump := bytes.NewReader(file.Bytes())
				_, err := l.server(t).Restore(t.Context(), dump, tt.how, func([][]byte) bool { return true })
				assert.ErrorIs(t, err, tt.err)
				assert.Equal(t, tt.after, l.library)
				assert.Equal(t, failures+1, l.writes)
			})
		}
	}
}
