package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFileSyntaxIsRedis(t *testing.T) {
	for _, tt := range []struct {
		line string
		want []string // nil: unbalanced quotes
	}{
		{`a b  c	d`, []string{"a", "b", "c", "d"}},
		{`"a b" 'c d'`, []string{"a b", "c d"}},
		{`""`, []string{""}},
		{`"\x41\n\r\t\b\a\"\\\q"`, []string{"A\n\r\t\b\a\"\\q"}},
		{`"\x4"`, []string{"x4"}},
		{`'it\'s' '\n'`, []string{"it's", `\n`}},
		{`a"b c"`, []string{"ab c"}},
		{`"a"b`, nil},
		{`"a`, nil},
		{`'a`, nil},
		{`"a\`, nil},
	} {
		got, ok := splitWords(tt.line)
		assert.Equal(t, tt.want != nil, ok, tt.line)
		assert.Equal(t, tt.want, got, tt.line)
	}
}

func TestFileLines(t *testing.T) {
	c, err := Load([]string{"f"}, nil, disk(map[string]string{
		"f": "# comment\n\n  \t\r\n" +
			"  PORT 1\r\n" +
			"logfile \"a # b\"\n" +
			"include sub/g\n" +
			"appendonly no",
		"sub/g": "hz 7\ninclude h\n",
		"h":     "port 2\nactivedefrag yes\n",
	}))
	require.NoError(t, err)
	assert.Equal(t, 2, c.Port, "the later line must win")
	assert.Equal(t, 7, c.Hz)
	assert.Equal(t, "a # b", c.LogFile)
	assert.Equal(t, []string{"ignoring settings that apply only to Redis: activedefrag"}, c.Warnings)
}

func TestFileFaults(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{"port 1 # x", `invalid port "1 # x" (f:1): expected a single value, a whole number from 0 to 65535; put the comment on a line of its own`},
		{"port = 1", `invalid port "= 1" (f:1): expected a single value, a whole number from 0 to 65535; ` +
			`remove the =, and separate the name and the value with a space`},
		{"port a:1", `invalid port "a:1" (f:1): expected a whole number from 0 to 65535; use bind to set the address`},
		{"origin u:* http://u/", `invalid origin "u:*" (f:1): $1 is missing from the URL or query, where it stands ` +
			`for the part of the key that * matches; add it, and use single quotes so that the shell does not ` +
			`expand it`},
		{"origin u:* postgres://db/shop", `invalid origin "u:*" (f:1): a database URL must be followed by exactly ` +
			`one of table NAME and get QUERY, such as table users`},
		{"\nport", `missing value for port (f:2): expected a whole number from 0 to 65535`},
		{"include", `missing value for include (f:1): expected one file name or pattern`},
		{"include nosuch", `cannot use the file "nosuch" (f:1): it does not exist; check the path`},
		{`""`, `invalid line (f:1): expected the name of a setting; comments begin with #`},
		{`requirepass "secret`, `invalid requirepass line (f:1): ` + unbalanced},
		{strings.Repeat("#", maxFileBytes+1), `cannot use the file "f": it is larger than 4194304 bytes; check that it is a configuration file`},
	} {
		assert.Equal(t, tt.want, faults(t, []string{"f"}, nil, map[string]string{"f": tt.text}).Error())
	}
	assert.Equal(t, `cannot use the file "no.conf": it does not exist; check the path`,
		faults(t, []string{"no.conf"}, nil, nil).Error())
}

func TestIncludesEnd(t *testing.T) {
	all := faults(t, []string{"f"}, nil, map[string]string{"f": "include f"})
	assert.Equal(t, Faults{{"file", "f", "f:1", "there are more than 64 configuration files; check whether a file includes itself"}}, all)

	reads := 0
	read := func(string) ([]byte, error) { reads++; return []byte("include f\ninclude f\n"), nil }
	_, err := Load([]string{"f"}, nil, read)
	assert.Len(t, err, 1)
	assert.Equal(t, maxFiles, reads)
}

func TestSaveLinesAddUpWithinOneSource(t *testing.T) {
	for _, tt := range []struct{ file, flags, want string }{
		{"save 3600 1\nsave 300 10", "", "3600 1 300 10"},
		{"save 3600 1 300 10", "", "3600 1 300 10"},
		{"save 3600 1\nsave \"\"\nsave 60 5", "", "60 5"},
		{"save 3600 1", "60 5", "60 5"},
	} {
		r := fileReader{read: disk(map[string]string{"f": tt.file})}
		r.file("f", "")
		l := loader{config: defaults(), given: map[*Setting]string{}, bad: map[*Setting]bool{}}
		l.apply(r.result, l.unknownInFile)
		if tt.flags != "" {
			l.apply(parseFlags([]string{"--save", tt.flags}).result, l.unknownFlag)
		}
		assert.Empty(t, l.faults)
		assert.Equal(t, tt.want, value(l.config, "save"))
	}
}

// quote returns a word in the syntax of a settings file.
func quote(word string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i := range len(word) {
		fmt.Fprintf(&b, `\x%02x`, word[i])
	}
	b.WriteByte('"')
	return b.String()
}

// FuzzFile checks that no text causes a panic, that the words of a line are no longer than the line, and
// that quoted words are read back unchanged.
func FuzzFile(f *testing.F) {
	f.Add("port 7000\nsave 3600 1 # x\nlogfile \"a\\x41\\n\" 'b'\ninclude f\nrequirepass x\n")
	f.Add("\x00\x0b\n'\\'\n\"\\")
	f.Fuzz(func(t *testing.T, text string) {
		r := fileReader{read: disk(map[string]string{"f": text})}
		r.file("f", "")
		for _, a := range r.result {
			line := quote(a.name)
			for _, w := range a.words {
				line += " " + quote(w)
			}
			words, ok := splitWords(line)
			require.True(t, ok, "%q", line)
			require.Equal(t, append([]string{a.name}, a.words...), words)
		}
		for line := range strings.Lines(text) {
			words, _ := splitWords(line)
			require.LessOrEqual(t, len(strings.Join(words, "")), len(line))
		}
		c, err := Load([]string{"f"}, nil, disk(map[string]string{"f": text}))
		require.True(t, (c == nil) != (err == nil))
	})
}
