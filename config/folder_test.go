package config

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// loadFolder loads /f/duva.conf with a text, beside a password and a file to include.
func loadFolder(text, flags string) (*Config, error) {
	files := map[string]string{"/f/duva.conf": text, "/f/pw": "inner\n", "pw": "outer\n", "/f/more.conf": "hz 7\n"}
	c, err := Load(strings.Fields("/f/duva.conf "+flags), nil, func(name string) ([]byte, error) {
		if text, ok := files[name]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	})
	if err == nil {
		c.ResolvePaths()
	}
	return c, err
}

func TestNamesBeginAtTheFolderOnlyOnRequest(t *testing.T) {
	const on = "# mine\nrelative-to file\n"
	const names = "tls-cert-file c\ntls-key-file /k\naclfile u\nlogfile l\nrequirepass-file pw\n"
	for _, tt := range []struct{ text, flags, want string }{
		{names, "", ". c /k u l pw outer"},
		{on + names, "", "/f /f/c /k /f/u l /f/pw inner"},
		{on + names + "dir data\n", "", "/f/data /f/c /k /f/u l /f/pw inner"},
		{on + names, "--dir data --requirepass-file pw", "data /f/c /k /f/u l pw outer"},
		{on + names, "--state-dir /var/lib/duva --requirepass flag", ". /f/c /k /f/u l  flag"},
	} {
		c, err := loadFolder(tt.text, tt.flags)
		require.NoError(t, err)
		assert.Empty(t, c.Warnings)
		got := []string{c.Dir, c.TLSCertFile, c.TLSKeyFile, c.ACLFile, c.LogFile, c.PasswordFile, c.RequirePass}
		assert.Equal(t, tt.want, strings.Join(got, " "), "%+v", tt)
	}
}

func TestTheFolderAlsoCountsForIncludeSetAndRewrite(t *testing.T) {
	const text = "relative-to file\ninclude more.conf\ntls-cert-file \"c\"\n"
	c, err := loadFolder(text, "")
	require.NoError(t, err)
	assert.Equal(t, 7, c.Hz)
	c, err = c.Set("tls-key-file", "k")
	require.NoError(t, err)
	assert.Equal(t, "/f/k", c.TLSKeyFile)
	assert.True(t, strings.HasPrefix(string(c.Rewrite([]byte(text))), text))
}

func TestWrongLinesAboutFilesAreRefused(t *testing.T) {
	for _, tt := range []struct{ text, flags, want string }{
		{"relative-to dir\n", "", `must read "relative-to file"`},
		{"hz 5\nrelative-to file\n", "", "come first"},
		{"", "--relative-to file", "come first"},
		{"requirepass-file none\n", "", "cannot read the file"},
		{"requirepass-file\n", "", "expected the path of one file"},
		{"", "--init d", "can only be combined with settings"},
		{"", "--init", "expected one directory"},
	} {
		_, err := loadFolder(tt.text, tt.flags)
		assert.ErrorContains(t, err, tt.want, "%+v", tt)
	}
}

func TestRewriteKeepsTheLinesOfAFolderForTheNextStart(t *testing.T) {
	for _, tt := range []struct{ start, flags, appended, want string }{
		{"replicated yes\njoin a:1,b:1\n", "", "join b:1,c:1\n", "\njoin b:1,c:1\n"},
		{"", "", "replicated yes\njoin a:1,b:1\n", "\nreplicated yes\njoin a:1,b:1\n"},
		{"dir data\n", "", "", "\ndir data\n"},
		{"http-port 1\n", "--http-port 2", "", "\nhttp-port 2\n"},
		{"", "", "timeout 9\n", "\ntimeout 0\n"},
	} {
		text := "relative-to file\n" + tt.start
		c, err := loadFolder(text, tt.flags)
		require.NoError(t, err)
		rewritten := string(c.Rewrite([]byte(text + tt.appended)))
		assert.Contains(t, rewritten, tt.want)
		assert.NotContains(t, rewritten, "/f", "the folder can still be moved")
	}
}
