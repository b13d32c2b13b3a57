package pgwire

import (
	"bufio"
	"encoding/hex"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config/pgurl"
)

// conversation is the bytes that a client and a real server exchanged, from testdata. Each line of a file has one
// direction and a quoted text:
//
//	> "bytes of the client"
//	< "bytes of the server"
//
// The tests of package interop record them: go test ./cluster/tests/interop -tags interop -run RecordedConversations -record
type conversation struct {
	t     *testing.T
	name  string
	lines []string
	piece int // the server's bytes arrive in pieces of this size
}

func read(t *testing.T, name string) []string {
	f, err := os.Open(filepath.Join("testdata", name))
	require.NoError(t, err)
	defer f.Close()
	var lines []string
	for s := bufio.NewScanner(f); s.Scan(); {
		if s.Text() != "" && !strings.HasPrefix(s.Text(), "#") {
			lines = append(lines, s.Text())
		}
	}
	return lines
}

// next returns the next bytes of one direction.
func (c *conversation) next(direction string) string {
	require.NotEmpty(c.t, c.lines, "%s: the conversation is over", c.name)
	rest, found := strings.CutPrefix(c.lines[0], direction+" ")
	require.True(c.t, found, "%s: want %s in %s", c.name, direction, c.lines[0])
	text, err := strconv.Unquote(rest)
	require.NoError(c.t, err)
	c.lines = c.lines[1:]
	return text
}

// run carries out a Talk and compares the client's bytes.
func (c *conversation) run(talk Talk) error {
	out := talk.Begin(nil)
	for {
		if len(out) > 0 {
			require.Equal(c.t, c.next(">"), string(out), c.name)
		}
		server, in := c.next("<"), []byte(nil)
		out = nil
		for done := false; len(server) > 0; {
			require.False(c.t, done, c.name)
			n := min(c.piece, len(server))
			in, server = append(in, server[:n]...), server[n:]
			var used int
			var err error
			if used, out, done, err = Continue(talk, in, out); err != nil {
				return err
			}
			if in = in[used:]; done {
				assert.Empty(c.t, in, c.name)
				assert.Empty(c.t, server, c.name)
				return nil
			}
		}
	}
}

// target is that of the recorded conversations.
func target(t *testing.T) *pgurl.Target {
	target, err := pgurl.Parse("postgres://ada@db/shop", func(string) string { return "" }, "")
	require.NoError(t, err)
	return target
}

func nonce() []byte { return []byte("a nonce of 24 bytes, yes") }

func TestRecordedConversations(t *testing.T) {
	for _, piece := range []int{1, 7, 1 << 20} {
		for _, method := range []string{"trust", "password", "md5", "scram-sha-256"} {
			c := &conversation{t: t, name: method, lines: read(t, "login-"+method+".txt"), piece: piece}
			login := &Login{Target: target(t), Password: "secret", Nonce: nonce()}
			require.NoError(t, c.run(login), method)
			assert.Len(t, login.Cancel(), 16)
			assert.Empty(t, c.lines)

			c = &conversation{t: t, name: method, lines: read(t, "login-"+method+".txt"), piece: piece}
			if method != "trust" {
				assert.ErrorContains(t, c.run(&Login{Target: target(t), Nonce: nonce()}), "the server asks for a password")
			}
		}
		c := &conversation{t: t, name: "prepare", lines: read(t, "prepare.txt"), piece: piece}
		prepare := &Prepare{Source: Source{Table: "users", Stars: 1, Name: "0"}}
		require.NoError(t, c.run(prepare))
		c = &conversation{t: t, name: "loads", lines: read(t, "loads.txt"), piece: piece}
		loads := &Loads{Statements: prepare.Statements}
		for _, star := range []string{"42", "7", "x", "43", "y"} {
			loads.Keys = append(loads.Keys, origin.Key{Name: []byte(star), Stars: [][]byte{[]byte(star)}})
		}
		require.NoError(t, c.run(loads))
		ada := origin.Found{Exists: true, Value: []byte(`{"id":42,"name":"Ada"}`)}
		bob := origin.Found{Exists: true, Value: []byte(`{"id":43,"name":"Bob"}`)}
		assert.Equal(t, []Answer{{Found: ada}, {}, {}, {Found: bob}, {}}, loads.Answers)
		assert.Empty(t, c.lines)
	}
}

func TestRecordedStores(t *testing.T) {
	key := func(star string) origin.Key { return origin.Key{Stars: [][]byte{[]byte(star)}} }
	eve := []byte(`{"name":"Eve"}`)
	first := []origin.Write{{Key: key("7"), Value: eve}, {Key: key("42"), Delete: true}}
	for _, tt := range []struct {
		name     string
		from, to uint64
		writes   []origin.Write
		refused  int
		err      error
	}{
		{"store", 0, 2, first, -1, nil},
		{"store-refused", 2, 4, []origin.Write{{Key: key("7"), Delete: true}, {Key: key("x"), Value: eve}}, 1, origin.Refused{Reason: `invalid input syntax for type integer: "x"`}},
		{"store-again", 0, 2, first, -1, nil},
		{"store-elsewhere", 0, 1, []origin.Write{{Key: key("7"), Delete: true}}, -1, origin.Elsewhere{Last: 2}},
	} {
		prepare := &Prepare{Source: Source{Table: "users", Stars: 1, Name: "0", Write: true}}
		c := &conversation{t: t, name: "prepare", lines: read(t, "prepare-writes.txt"), piece: 5}
		require.NoError(t, c.run(prepare))
		c = &conversation{t: t, name: tt.name, lines: read(t, tt.name+".txt"), piece: 5}
		s := &Stores{Statements: prepare.Statements, Outbox: "o", From: tt.from, To: tt.to, Writes: tt.writes}
		require.NoError(t, c.run(s), tt.name)
		assert.Equal(t, tt.refused, s.Refused, tt.name)
		assert.Equal(t, tt.err, s.Err, tt.name)
		assert.Empty(t, c.lines, tt.name)
	}
}

// message returns a message of the server.
func message(kind byte, body string) string { return string(end(append(begin(nil, kind), body...), 0)) }

func TestAServerHasToProveThatItKnowsThePassword(t *testing.T) {
	lines := read(t, "login-scram-sha-256.txt")
	for _, tt := range []struct{ why, old, new string }{
		{"the proof is left out", "R\\x00\\x00\\x006\\x00\\x00\\x00\\f", "R\\x00\\x00\\x006\\x00\\x00\\x00\\x00"},
		{"another proof", "v=", "v=AA"},
	} {
		changed := strings.Split(strings.Replace(strings.Join(lines, "\n"), tt.old, tt.new, 1), "\n")
		require.NotEqual(t, lines, changed, tt.why)
		c := &conversation{t: t, name: tt.why, lines: changed, piece: 1 << 20}
		assert.Error(t, c.run(&Login{Target: target(t), Password: "secret", Nonce: nonce()}), tt.why)
	}
}

// TestSCRAMAnswersTheExampleOfTheRFC uses RFC 7677, section 3, whose user name PostgreSQL ignores.
func TestSCRAMAnswersTheExampleOfTheRFC(t *testing.T) {
	s := &scram{password: "pencil", nonce: "rOprNGfwEbeRWgbNEkqO", header: "n,,", user: "user"}
	assert.Equal(t, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO", s.first())
	answer, err := s.answer("r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")
	require.NoError(t, err)
	assert.Equal(t, "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", answer)
	assert.NoError(t, s.check("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))
	assert.True(t, s.proved)
	for _, wrong := range []string{
		"", "r=rOprNGfwEbeRWgbNEkqO,s=W22Z,i=4096", "r=other,s=W22Z,i=4096", "r=rOprNGfwEbeRWgbNEkqOx,s=!,i=1",
		"r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=0", "r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=2000000000",
	} {
		_, err := s.answer(wrong)
		assert.Error(t, err, wrong)
	}
}

func TestOnlyKeysThatDoNotFitTheirTypeAreMissing(t *testing.T) {
	for _, tt := range []struct {
		code string
		want error
	}{
		{"22P02", nil}, {"22003", nil}, {"22007", nil}, {"22008", nil}, {"22021", nil},
		{"22012", origin.Refused{Reason: "a reason"}}, // division by zero
		{"22023", origin.Refused{Reason: "a reason"}}, // invalid argument of a function
	} {
		l := &Loads{Keys: make([]origin.Key, 1)}
		_, _, err := l.Receive(kindError, []byte("SERROR\x00C"+tt.code+"\x00Ma reason\x00\x00"), nil)
		require.NoError(t, err, tt.code)
		assert.Equal(t, []Answer{{Err: tt.want}}, l.Answers, tt.code)
	}
}

// The server refuses each deletion whose key does not fit its column, and with it the transaction. The others have to arrive all the same.
func TestDeletionsOfImpossibleKeysAreLeftOut(t *testing.T) {
	const impossible = 12
	s := &Stores{Statements: &Statements{}, Writes: make([]origin.Write, impossible+1)}
	for i := range impossible {
		s.Writes[i+1].Delete = true
	}
	s.Begin(nil)
	done := false
	for i := 0; !done; i++ {
		in := message('D', "\x00\x01\x00\x00\x00\x011") + strings.Repeat(message('C', ""), 2+i) // the position, the first write, and deletions that are left out
		if i < impossible {
			in += message('E', "SERROR\x00C22P02\x00Minvalid\x00\x00")
		}
		_, out, ended, err := Continue(s, []byte(in+message('Z', "I")), nil)
		require.NoError(t, err)
		done = ended
		assert.Equal(t, !done, len(out) > 0, "the transaction is sent again")
		assert.LessOrEqual(t, i, mostNeedless)
	}
	assert.Equal(t, mostNeedless+1, s.Refused, "too many are refused one after the other")
	assert.Equal(t, origin.Refused{Reason: "invalid"}, s.Err)
}

func TestWrongMessagesEndTheConnection(t *testing.T) {
	login := func() Talk { return &Login{Target: &pgurl.Target{}, Password: "p"} }
	loads := func() Talk {
		return &Loads{Statements: &Statements{get: query{statement: statement{columns: []bool{false}}}}, Keys: make([]origin.Key, 1)}
	}
	for _, tt := range []struct {
		talk Talk
		in   string
		want string
	}{
		{login(), "R\x00\x00\x00\x03", "want 4 to 65536"},
		{login(), "R\x7f\xff\xff\xff", "want 4 to 65536"},
		{login(), message('R', "\x00\x00"), "malformed message 'R'"},
		{login(), message('R', "\x00\x00\x00\x05\x01"), "malformed message 'R'"},
		{login(), message('R', "\x00\x00\x00\x07"), "method 7 (GSSAPI or SSPI)"},
		{login(), message('R', "\x00\x00\x00\x0b"), "had not begun"},
		{login(), message('R', "\x00\x00\x00\x0aOAUTH\x00\x00"), "the authentication OAUTH; want SCRAM-SHA-256"},
		{login(), message('E', "SFATAL\x00C28P01\x00Mwrong\n  user\x00\x00"), "wrong user (SQLSTATE 28P01)"},
		{login(), message('E', "SFATAL\x00C28P01"), "malformed message 'E'"},
		{login(), message('D', ""), "unexpected message 'D'"},
		{loads(), "D\x7f\xff\xff\xff", "want 4 to"},
		{loads(), message('D', "\x00\x01\x00\x00\x00\x05abcd"), "malformed message 'D'"},
		{loads(), message('D', "\x00\x01\x80\x00\x00\x00abcd"), "malformed message 'D'"},
		{loads(), message('D', "\xff\xff"), "malformed message 'D'"},
		{loads(), message('D', "\x00\x00"), "a row of 0 columns; want 1"},
		{loads(), message('C', "") + message('C', ""), "unexpected message 'C'"},
		{loads(), message('E', "SERROR\x00C0A000\x00Mcached plan\x00\x00"), "cached plan"},
	} {
		tt.talk.Begin(nil)
		_, _, done, err := Continue(tt.talk, []byte(tt.in), nil)
		assert.False(t, done, "%q", tt.in)
		assert.ErrorContains(t, err, tt.want, "%q", tt.in)
	}
}

// FuzzServer runs each Talk with the bytes of a hostile server. None may panic, and memory is bounded by the input.
func FuzzServer(f *testing.F) {
	files, _ := filepath.Glob("testdata/*.txt")
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		var server string
		for line := range strings.Lines(string(text)) {
			if quoted, found := strings.CutPrefix(strings.TrimSpace(line), "< "); found {
				part, _ := strconv.Unquote(quoted)
				server += part
			}
		}
		f.Add([]byte(server))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		for _, talk := range []Talk{
			&Login{Target: &pgurl.Target{User: "u"}, Password: "p", Nonce: nonce()},
			&Prepare{Source: Source{Table: "t", Stars: 1}},
			&Prepare{Source: Source{Get: "SELECT $1", As: "hash", Stars: 2}},
			&Prepare{Source: Source{Table: "t", Stars: 1, Write: true}},
			&Loads{Statements: &Statements{get: query{names: [][]byte{[]byte("a")}, statement: statement{columns: make([]bool, 2)}, expires: true}}, Keys: make([]origin.Key, 3)},
			&Stores{Statements: &Statements{}, Writes: make([]origin.Write, 2)},
			&Session{Login: &Login{}},
			&Listen{table: "t"},
		} {
			out, rest := talk.Begin(nil), in
			for {
				used, next, done, err := Continue(talk, rest, out[:0])
				if used > len(rest) || done && err != nil {
					t.Fatalf("%d of %d bytes used, done %v, error %v: %s", used, len(rest), done, err, hex.EncodeToString(in))
				}
				if rest, out = rest[used:], next; used == 0 || done || err != nil {
					break
				}
			}
		}
	})
}

// described returns the server's answer to appendParse for a statement with some parameters and a column.
func described(params int) string {
	const text = "\x00\x00\x00\x19" // the OID of the type
	return message(kindParseComplete, "") + message(kindParameters, string(appendInt16(nil, params))+strings.Repeat(text, params)) +
		message(kindRowDescription, "\x00\x01v\x00"+strings.Repeat("\x00", 6)+text+strings.Repeat("\x00", 8))
}

// TestAStatementWithTooManyParametersIsRefused prepares the user's own set and del for a pattern with one star. Stores would have no
// values for further parameters.
func TestAStatementWithTooManyParametersIsRefused(t *testing.T) {
	ready := message(kindReady, "I")
	for _, tt := range []struct {
		set, del int
		want     error
	}{
		{3, 1, nil},
		{4, 1, origin.Refused{Reason: "the statement set has 4 parameters; want at most 3"}},
		{3, 2, origin.Refused{Reason: "the statement del has 2 parameters; want at most 1"}},
	} {
		p := &Prepare{Source: Source{Get: "get", Set: "set", Del: "del", Stars: 1, Write: true, Name: "0"}}
		p.Begin(nil)
		in := described(1) + ready + described(1) + described(tt.set) + described(tt.del) + described(3) + described(1) + ready
		_, _, _, err := Continue(p, []byte(in), nil)
		require.NoError(t, err)
		assert.Equal(t, tt.want, p.Err)
		assert.Equal(t, tt.want == nil, p.Statements != nil)
	}
}

// TestARefusedSourceLeavesNoStatements lets the server accept get and refuse set. If get remained, each further attempt on the connection
// would fail because that name exists.
func TestARefusedSourceLeavesNoStatements(t *testing.T) {
	ready := message(kindReady, "I")
	p := &Prepare{Source: Source{Get: "get", Set: "set", Del: "del", Stars: 1, Write: true, Name: "0"}}
	p.Begin(nil)
	in := described(1) + ready + described(1) + message(kindError, "C42P01\x00Mno such table\x00\x00") + ready
	_, out, done, err := Continue(p, []byte(in), nil)
	require.NoError(t, err)
	require.False(t, done)
	assert.Contains(t, string(out), message('C', "Sget0\x00"))
	_, _, done, err = Continue(p, []byte(strings.Repeat(message('3', ""), 5)+ready), nil)
	require.NoError(t, err)
	assert.True(t, done)
	assert.Equal(t, origin.Refused{Reason: "no such table"}, p.Err)
}
