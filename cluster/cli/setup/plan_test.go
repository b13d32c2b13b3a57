package setup

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"maps"
	"path"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

const (
	three = "--replicated --join a:6379,b:6379,c:6379"
	four  = three + ",d:6379"
)

// world is a directory in memory, and a clock.
type world struct {
	t   *testing.T
	dir fstest.MapFS
	now time.Time
}

func newWorld(t *testing.T) *world {
	return &world{t, fstest.MapFS{}, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}
}

// plan plans a run. In flags, + stands for a blank within a word.
func (w *world) plan(flags string) (plan, error) {
	args := strings.Fields("--init prod " + flags)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "+", " ")
	}
	cfg, err := config.Load(args, nil, nil)
	require.NoError(w.t, err, flags)
	return makePlan(cfg, w.dir, w.now, rand.Reader)
}

// run writes the files of a run, and returns their names and the advice.
func (w *world) run(flags string) (names []string, advice string) {
	p, err := w.plan(flags)
	require.NoError(w.t, err, flags)
	for _, f := range p.files {
		w.set(f.name, string(f.content))
		names = append(names, f.name)
	}
	return names, p.advice("prod")
}

func (w *world) set(name, text string) { w.dir[name] = &fstest.MapFile{Data: []byte(text)} }

func (w *world) text(name string) string {
	require.Contains(w.t, w.dir, name)
	return string(w.dir[name].Data)
}

// remove deletes a file or a folder.
func (w *world) remove(name string) {
	maps.DeleteFunc(w.dir, func(other string, _ *fstest.MapFile) bool {
		return other == name || path.Dir(other) == name
	})
}

// start returns the settings of a node, after it has checked that a client with client/ would get in at its address.
func (w *world) start(folder, host string) *config.Config {
	read := func(name string) ([]byte, error) { return fs.ReadFile(w.dir, name) }
	cfg, err := config.Load([]string{folder + "/duva.conf"}, nil, read)
	require.NoError(w.t, err)
	assert.Empty(w.t, cfg.Warnings)
	cfg.ResolvePaths()
	pair, err := tls.X509KeyPair([]byte(w.text(cfg.TLSCertFile)), []byte(w.text(cfg.TLSKeyFile)))
	require.NoError(w.t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(w.text("client/ca.pem")))
	_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: w.now.Add(-time.Hour)})
	assert.NoError(w.t, err, "a client whose clock is behind")
	assert.Equal(w.t, w.text("client/ca.pem"), w.text(cfg.TLSCACertFile))
	assert.Equal(w.t, w.text("client/password"), cfg.RequirePass+"\n")
	assert.Zero(w.t, cfg.Port)
	if cfg.Member() {
		assert.True(w.t, cfg.TLSCluster)
		assert.Equal(w.t, host, cfg.ClusterAnnounceIP)
		assert.Equal(w.t, w.text("cluster.secret"), w.text(cfg.ClusterSecretFile))
		assert.NotEqual(w.t, w.text("password"), w.text("cluster.secret"))
	}
	return cfg
}

func TestEachKindOfAddressGetsAFolderThatWorks(t *testing.T) {
	const mixed = "--cluster --join A.example.com:7000,10.0.0.2:7000"
	const six = "--cluster --join a:7000,[FD00:0::3]:60000@7001"
	for _, tt := range []struct {
		flags, folder, host, bind string
		port, peerPort            int
	}{
		{"", "localhost-6379", "127.0.0.1", "localhost", 6379, 16379},
		{"--port 7000 --bind 10.0.0.1 127.0.0.1", "10.0.0.1-7000", "10.0.0.1", "10.0.0.1 127.0.0.1", 7000, 17000},
		{"--join a:7000", "a-7000", "a", "* -::*", 7000, 17000},
		{mixed, "a.example.com-7000", "a.example.com", "* -::*", 7000, 17000},
		{mixed, "10.0.0.2-7000", "10.0.0.2", "10.0.0.2", 7000, 17000},
		{six, "fd00__3-60000", "fd00::3", "fd00::3", 60000, 7001},
		{mixed + " --bind *", "10.0.0.2-7000", "10.0.0.2", "*", 7000, 17000},
	} {
		w := newWorld(t)
		w.run(tt.flags)
		cfg := w.start(tt.folder, tt.host)
		assert.Equal(t, tt.bind, strings.Join(cfg.Bind, " "), tt.flags)
		assert.Equal(t, []int{tt.port, tt.peerPort}, []int{cfg.TLSPort, cfg.PeerPort()}, tt.flags)
		assert.Equal(t, strings.HasPrefix(tt.flags, "--cluster"), cfg.Member(), tt.flags)
		for _, flags := range []string{tt.flags, ""} {
			names, _ := w.run(flags)
			assert.Empty(t, names, "a second run with %q", flags)
		}
	}
}

func TestTheKeyOfTheAuthorityGoesToNoFolder(t *testing.T) {
	w := newWorld(t)
	_, advice := w.run(three)
	key := strings.Split(w.text("ca.key"), "\n")[2]
	for name := range w.dir {
		assert.Equal(t, name == "ca.key", strings.Contains(w.text(name), key), name)
		assert.Equal(t, path.Base(name) == "password", strings.Contains(w.text(name), w.text("password")), name)
	}
	assert.NotContains(t, advice, strings.TrimSpace(w.text("password")))
}

func TestAddedNodesGetTheSettingsOfTheFirstRun(t *testing.T) {
	const further = ` --maxmemory-policy allkeys-lhd --save --http-tls --http-port 9121 --availability-zone it's+"x"` +
		" --origin a:* http://db/$1 --ttl 3000 --requirepass my+own"
	for _, second := range []string{four + further, "--join d:6379,c:6379,b:6379,a:6379"} {
		w := newWorld(t)
		w.run(three + further)
		names, advice := w.run(second)
		assert.ElementsMatch(t, strings.Fields("a-6379/node.pem b-6379/node.pem c-6379/node.pem d-6379/node.key "+
			"d-6379/node.pem d-6379/ca.pem d-6379/password d-6379/cluster.secret d-6379/duva.conf init.conf"), names)
		assert.Contains(t, advice, "scp -rp prod/d-6379 d:\n")
		assert.NotContains(t, advice, "a-6379/duva.conf")
		cfg := w.start("d-6379", "d")
		assert.Equal(t, []string{"a:6379", "b:6379", "c:6379"}, cfg.Join, "an added node must never create a cluster")
		assert.True(t, cfg.Replicated && cfg.HTTPTLS)
		assert.Equal(t, config.AllKeysLHD, cfg.MaxMemoryPolicy)
		assert.Equal(t, `it's "x"`, cfg.AvailabilityZone)
		assert.Equal(t, "my own", cfg.RequirePass)
		assert.Equal(t, 3*time.Second, cfg.TTL)
		assert.Len(t, cfg.Origins, 1)
		names, _ = w.run("")
		assert.Empty(t, names)
	}
}

func TestANodeWhoseFolderIsDeletedCanBeLeftOut(t *testing.T) {
	w := newWorld(t)
	w.run(four)
	w.remove("a-6379")
	w.run("--join b:6379,c:6379,d:6379,e:6379")
	assert.Equal(t, []string{"b:6379", "c:6379", "d:6379", "e:6379"}, w.start("e-6379", "e").Join)
	names, _ := w.run("")
	assert.Empty(t, names)
}

func TestOnlyCertificatesThatEndSoonAreRenewed(t *testing.T) {
	w := newWorld(t)
	w.run(three + " --tls-names d")
	w.now = w.now.Add(nodeLife - renewBefore - day)
	names, _ := w.run(four)
	assert.NotContains(t, names, "a-6379/node.pem")
	w.now = w.now.Add(2 * day)
	w.remove("client") // the operator has moved it to the clients
	names, advice := w.run("")
	assert.Equal(t, "a-6379/node.pem b-6379/node.pem c-6379/node.pem client/ca.pem client/password",
		strings.Join(names, " "))
	assert.Contains(t, advice, "scp -p prod/b-6379/node.pem b:b-6379/\n")
	w.now = w.now.Add(2 * renewBefore)
	w.start("a-6379", "a")

	w.remove("a-6379/node.key")
	w.set("b-6379/node.pem", "damaged")
	names, _ = w.run("")
	assert.Equal(t, []string{"a-6379/node.key", "a-6379/node.pem", "b-6379/node.pem"}, names)
	w.start("a-6379", "a")
}

func TestTheSameCommandCompletesAnInterruptedRun(t *testing.T) {
	for _, tt := range []struct{ earlier, flags string }{{"", "--cluster --join d:6379"}, {three, four}} {
		for done := 0; ; done++ {
			w := newWorld(t)
			if tt.earlier != "" {
				w.run(tt.earlier)
			}
			p, err := w.plan(tt.flags)
			require.NoError(t, err)
			if done == len(p.files) {
				break
			}
			for _, f := range p.files[:done] {
				w.set(f.name, string(f.content))
			}
			w.set(p.files[done].name+".1.tmp", "half")
			names, advice := w.run(tt.flags)
			assert.Len(t, names, len(p.files)-done, "after %d files", done)
			assert.Contains(t, advice, "duva d-6379/duva.conf", "after %d files", done)
			w.start("d-6379", "d")
		}
	}
}

func TestWrongFlagsAreRefused(t *testing.T) {
	for flags, want := range map[string]string{
		"--replicated":                            "the addresses of all its nodes",
		"--join a:1,b:1":                          "require --replicated",
		"--cluster --join a:1,b:1,A:1":            "uses a:1 twice",
		"--cluster --join [::1]:1,[0::1]:1":       "uses [::1]:1 twice",
		"--cluster --join a:1,a:10001":            "uses a:10001 twice",
		"--cluster --join localhost:1,b:1":        "cannot reach each other",
		"--cluster --join a:1,b:1 --bind a":       "the same address",
		"--cluster --join 10.0.0.1:1,[fd00::1]:1": "IPv4-only and IPv6-only",
		"--cluster --join a:60000":                "set cluster-port",
		"--cluster --join a:1 --port 2":           "remove --port",
		"--join 0.0.0.0:1":                        "cannot connect to 0.0.0.0:1",
		"--join 10.0.0.256:1":                     "cannot connect to",
		"--join ..:1":                             "cannot connect to",
		"--bind *":                                "cannot connect to *:6379",
		"--port 0":                                "cannot connect to localhost:0",
		"--tls-cluster no":                        "chooses tls-cluster itself",
		"--tls-names lb:6379":                     "without ports",
		"--tls-names":                             "without ports",
		"--requirepass=":                          "the password is empty",
		"--sentinel-port 26379":                   "add replicated",
		"--origin a:* http://db/$1 write behind":  "requires a write-ahead log",
	} {
		_, err := newWorld(t).plan(flags)
		assert.ErrorContains(t, err, want, flags)
	}
}

func TestALaterRunThatDoesNotFitIsRefused(t *testing.T) {
	other := newWorld(t)
	other.run("")
	for _, tt := range []struct{ flags, removed, changed, text, want string }{
		{flags: "--cluster", want: "created without --cluster"},
		{flags: "--maxmemory 1gb", want: "--maxmemory differs"},
		{flags: "--requirepass other", want: "never replaces"},
		{flags: "--join a:6379,b:6379", want: "c:6379 was set up by an earlier run"},
		{flags: "--join a:6379,b:6379,c:6379@7", want: "c:6379 was set up by an earlier run"},
		{flags: "--join d:6379", removed: "a-6379 b-6379 c-6379", want: "would not find the cluster"},
		{removed: "ca.key", want: "ca.key is missing"},
		{removed: "password", want: "password is missing"},
		{removed: "cluster.secret a-6379 b-6379 c-6379 client", want: "cluster.secret is missing"},
		{flags: three, removed: "init.conf", want: "contains a-6379, but no init.conf"},
		{removed: "init.conf ca.key cluster.secret a-6379 b-6379 c-6379 client", want: "contains password, but no"},
		{changed: "password", text: "\n", want: "password is missing or empty"},
		{changed: "ca.key", text: "junk", want: "ca.key does not contain a CA key"},
		{changed: "ca.key", text: other.text("ca.key"), want: "did not sign a-6379/node.pem"},
		{changed: "b-6379/node.key", text: "junk", want: "b-6379/node.key: no private key found"},
		{changed: "init.conf", text: "hz x", want: "init.conf is invalid"},
		{flags: four, changed: "client/password", text: "rotated", want: "client/password differs"},
	} {
		w := newWorld(t)
		w.run(three)
		for name := range strings.FieldsSeq(tt.removed) {
			w.remove(name)
		}
		if tt.changed != "" {
			w.set(tt.changed, tt.text)
		}
		_, err := w.plan(tt.flags)
		assert.ErrorContains(t, err, tt.want, "%+v", tt)
	}
	other.now = other.now.AddDate(-1, 0, 0)
	_, err := other.plan("")
	assert.ErrorContains(t, err, "fix the system clock")
}
