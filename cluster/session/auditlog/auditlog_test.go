package auditlog

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShowHidesSecretsEvenAfterATypingError(t *testing.T) {
	for _, tt := range [][2]string{
		{"acl,setuser,ann,on,>pw,#ab,~a:*,+@all,pw", "acl setuser ann on ? ? ~a:* +@all ?"},
		{"acl,setuser,>pw,+get >pw", "acl setuser ? ?"},
		{"config,set,maxmemory,1gb,REQUIREPASS,my,pw", "config set maxmemory 1gb REQUIREPASS ? ?"},
		{"config,set,requirepas,pw,tls_key_file_pass,pw,masterauth,pw", "config set ? ? ? ? masterauth ?"},
		{"acl,setuser,a,(+@all ~*),(+get,~a),(,),(on >pw),(pw)",
			`acl setuser a "(+@all ~*)" "(+get" "~a)" "(" ")" ? ?`},
		{"acl,setuser,a,( allkeys +get ),allkeys),>pw)", `acl setuser a "( allkeys +get )" "allkeys)" ?`},
		{"config,set,user,a on >pw,backup-to,s3://k:pw@b", "config set user ? backup-to ?"},
		{"config,set,s3-endpoint,k:pw@h,restore-from,s3://b?pw", "config set s3-endpoint ? restore-from ?"},
		{"config,set,backup-to,s3://b/prod", "config set backup-to s3://b/prod"},
		{"cluster,meet,redis://:pw@old,6379", "cluster meet ? 6379"},
		{"import,from,old,6379,AUHT,pw", "import from old 6379 ? ?"},
		{"import,from,redis://:pw@old,6379", "import from ? 6379"},
		{"import,from,redis://:" + strings.Repeat("pw", maxArgBytes) + "@old,6379", "import from ? 6379"},
		{"function,load,#!lua name=a\nlocal pw", `function load "#!lua name=a"(9 more bytes)`},
		{"function,restore,pw,FLUSH", "function restore ? FLUSH"},
		{"client,kill,,a b,\r\n\x1b\xff", `client kill "" "a b" "\r\n\x1b\xff"`},
	} {
		args := bytes.Split([]byte(tt[0]), []byte(","))
		assert.Equal(t, strings.ReplaceAll(tt[1], "?", "(redacted)"), Show(string(args[0])+"|"+string(args[1]), args))
	}
}

func FuzzShow(f *testing.F) {
	f.Add(bytes.Repeat([]byte(strings.Repeat("\x00", 200)+","), 50))
	f.Fuzz(func(t *testing.T, text []byte) {
		line := Show("debug", bytes.Split(text, []byte(",")))
		assert.False(t, strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r > '~' }), line)
		assert.Less(t, len(line), 5*maxArgs*maxArgBytes)
	})
}

func TestAFloodIsCountedAndHidesNothingElse(t *testing.T) {
	var l Limiter
	flood := Kind{"flushall", Refused, "ann"}
	for i := range maxLines + 7 {
		assert.Equal(t, i < maxLines, l.Admit(flood))
	}
	assert.True(t, l.Admit(Kind{"flushall", Accepted, "ann"}))
	assert.True(t, l.Admit(Kind{"flushall", Refused, "bob"}))
	assert.Equal(t, []Count{{flood, 7}}, l.Reset())
	assert.True(t, l.Admit(flood))
}
