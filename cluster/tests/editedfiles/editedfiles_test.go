package editedfiles

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
	"duva/cluster/cli/check"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/cluster/tests/certtest"
	"duva/config"
	"duva/persist/vfs"
)

// kind is a kind of file.
type kind struct {
	name, clean string
	read        func(file string) (result string, err error)
	want        string
	differs     map[string]string // by the name of a way: a part of its error, or "" if its result does not matter
}

func TestEachKindOfFileGivesTheSameResultHoweverItIsSaved(t *testing.T) {
	cert, key := certtest.NewSigner("authority").Issue("server")
	for _, k := range []kind{
		{name: "settings", clean: "requirepass s3crét\nport 7\n", read: settings, want: "s3crét 7"},
		{name: "settings behind a comment", clean: "# mine\nport 7\nrequirepass s3crét\n", read: settings, want: "s3crét 7"},
		{name: "rewritten settings", clean: "# mine\nport 7\nrequirepass s3crét\n", read: rewritten, want: "s3crét 7"},
		{name: "users", clean: "user default off\nuser ann on >s3crét ~* +get\n", read: aclfile, want: "ann"},
		{name: "password", clean: "s3crét\n", read: password, want: "s3crét",
			differs: map[string]string{"comments": "several lines", "blanks around lines": "no-break space"}},
		{name: "secret", clean: "#first\nsecond\n", read: secret, want: "#first\nsecond",
			differs: map[string]string{ // any bytes are a secret
				"UTF-16 without a mark": "", "UTF-16 behind ASCII": "", "Unicode line separators": "", "joined files with marks": "",
			}},
		{name: "certificate", clean: string(cert) + string(key), read: keys,
			differs: map[string]string{"joined files with marks": ""}},
	} {
		for _, way := range ways {
			t.Run(k.name+"/"+way.name, func(t *testing.T) {
				got, err := k.read(write(t, way.save(k.clean)))
				refusal, differs := k.differs[way.name]
				if !differs {
					refusal = way.refusal
				}
				switch {
				case refusal != "":
					require.ErrorContains(t, err, refusal)
					assert.NotContains(t, err.Error(), "s3cr")
				case differs:
					assert.NoError(t, err)
				default:
					require.NoError(t, err)
					assert.Equal(t, k.want, got)
				}
			})
		}
	}
}

func TestAnEmptyPasswordOrSecretIsRefused(t *testing.T) {
	for _, empty := range []string{"", "\r\n", " \n", "\ufeff"} {
		_, err := password(write(t, []byte(empty)))
		assert.ErrorContains(t, err, "is empty", "%q", empty)
		_, err = secret(write(t, []byte(empty)))
		assert.ErrorContains(t, err, "is empty", "%q", empty)
	}
	_, err := secret(write(t, []byte("# put the secret here\n")))
	assert.ErrorContains(t, err, "only comments")
}

func TestRandomBytesAreASecret(t *testing.T) {
	const random = "\x9c\n# \r\xa1\x00\n\x80"
	got, err := secret(write(t, []byte(random)))
	require.NoError(t, err)
	assert.Equal(t, random, got)
}

func TestAFileOfUsersWithoutTheDefaultUserKeepsRequirepass(t *testing.T) {
	for _, text := range []string{"", "# nobody yet\n", "user ann on >a\n"} {
		users, err := loadUsers("--aclfile", write(t, []byte(text)), "--requirepass", "s3cret")
		require.NoError(t, err)
		assert.False(t, users.Default().Open(), "%q", text)
		assert.NotNil(t, users.Authenticate("default", []byte("s3cret")), "%q", text)
	}
}

func TestANoBreakSpaceBetweenTheWordsOfAUserIsRefused(t *testing.T) {
	for _, line := range []string{"user default\u00a0off", "user\u00a0default off", "user default on\u00a0>s3cret", "user default on >s3cret\u00a0~*"} {
		_, err := aclfile(write(t, []byte("\n"+line)))
		require.ErrorContains(t, err, ":2 has a no-break space", line)
		assert.NotContains(t, err.Error(), "s3cret")
	}
}

func write(t *testing.T, content []byte) (file string) {
	file = filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, content, 0o600))
	return file
}

func settings(file string) (string, error) {
	cfg, err := config.Load([]string{file}, nil, os.ReadFile)
	if err != nil {
		return "", err
	}
	return cfg.RequirePass + " " + cfg.Get(nil, "port")[0].Value + strings.Join(cfg.Warnings, ""), nil
}

func rewritten(file string) (string, error) {
	cfg, err := config.Load([]string{file}, nil, os.ReadFile)
	if err != nil {
		return "", err
	}
	old, err := os.ReadFile(file)
	if err = errors.Join(err, os.WriteFile(file, cfg.Rewrite(old), 0o600)); err != nil {
		return "", err
	}
	return settings(file)
}

func loadUsers(args ...string) (*acl.Users, error) {
	cfg, err := config.Load(args, nil, nil)
	if err != nil {
		return nil, err
	}
	return node.LoadUsers(cfg, func(path string) (vfs.Disk, string, error) {
		return vfs.OS(filepath.Dir(path)), filepath.Base(path), nil
	})
}

// aclfile returns the names of the users who can log in.
func aclfile(file string) (names string, err error) {
	users, err := loadUsers("--aclfile", file)
	if err != nil {
		return "", err
	}
	for _, u := range users.All() {
		if users.Authenticate(u.Name(), []byte("s3crét")) != nil {
			names += u.Name()
		}
	}
	return names, nil
}

func password(file string) (string, error) {
	cfg, err := config.Load(nil, []string{"DUVA_REQUIREPASS_FILE=" + file}, os.ReadFile)
	if err != nil {
		return "", err
	}
	return cfg.RequirePass, nil
}

func secret(file string) (string, error) {
	content, err := netio.ReadSecret(file)
	return string(config.SecretIn(content)), err
}

// keys uses a file as certificate, key and authority.
func keys(file string) (string, error) {
	flags := []string{"--tls-cert-file", file, "--tls-key-file", file, "--tls-ca-cert-file", file}
	cfg, err := config.Load(append(flags, "--port", "0", "--http-tls"), nil, nil)
	if err != nil {
		return "", err
	}
	return "", errors.Join(check.Run(cfg, 0)...)
}
