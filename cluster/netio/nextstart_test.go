package netio

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	random "math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/acl"
	"duva/cluster/node"
	"duva/cluster/tests/certtest"
	"duva/cluster/tests/testnode"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

// operated is a server in virtual time whose files and users a test changes. It checks certificates as a member does.
type operated struct {
	*tlsFiles
	client *node.Client
	ca     *certtest.Signer
	args   []string
	server *Server
	log    *logBook
}

func findFile(name string) (vfs.Disk, string, error) {
	return vfs.OS(filepath.Dir(name)), filepath.Base(name), nil
}

// operate starts a server with the password a. In its settings, DIR is the directory of its files.
func operate(t *testing.T, settings string) *operated {
	o := &operated{tlsFiles: newTLSFiles(t), ca: certtest.NewSigner("first"), log: newLogBook()}
	o.write(o.roots, o.ca.PEM())
	o.renew(o.ca, 0)
	o.put("password", "a")
	o.put("users.acl", "")
	o.put("duva.conf", strings.ReplaceAll("requirepass-file DIR/password\n"+settings, "DIR", o.path("")))
	o.args = append([]string{o.path("duva.conf"), "--tls-cluster", "yes", "--save", ""}, o.settings()...)
	cfg, log := must(config.Load(o.args, nil, os.ReadFile)), logger(o.log)
	n := testnode.Start(t, cfg, node.Ports{Cores: 1, Logger: log, Files: findFile,
		Users: must(node.LoadUsers(cfg, findFile)), NextSettings: NextSettings(cfg, o.args, nil)}, nil)
	o.server = &Server{node: n, log: log, running: t.Context()}
	o.server.peers.Store(&Peers{keys: must(peerKeys(cfg, log))})
	go o.server.followSecrets(cfg)
	o.client = n.Connect("127.0.0.1:1", "127.0.0.1:2")
	o.client.OnWake(func() {})
	o.client.Open()
	require.Equal(t, "+OK\r\n", o.do("AUTH", "a"))
	return o
}

// do runs a command without a socket, which would stop the virtual clock.
func (o *operated) do(args ...string) string {
	var out resp.Reply
	o.client.Feed([]byte(request(args...)))
	for o.client.Start() == node.Running {
		for finished := false; !finished; finished = o.client.Finished() {
			o.client.Wait()
		}
		for o.client.Emit(&out) {
			o.client.Wait()
		}
	}
	synctest.Wait()
	o.client.EmitPushed(&out)
	return string(out.AppendTo(nil))
}

func (o *operated) path(name string) string { return filepath.Join(filepath.Dir(o.cert), name) }
func (o *operated) put(name, text string)   { o.write(o.path(name), []byte(text)) }

// renew replaces the certificate, and after a pause its key.
func (o *operated) renew(by *certtest.Signer, pause time.Duration) {
	cert, key := by.Issue("server")
	o.write(o.cert, cert)
	<-time.After(pause)
	o.write(o.key, key)
}

func (o *operated) findingsAfter(d time.Duration) string {
	<-time.After(d)
	synctest.Wait()
	return o.do("HEALTH", "FINDINGS")
}

// keysInUse returns the certificates of the server without making it look at their files.
func (o *operated) keysInUse() material {
	k := o.server.peers.Load().keys
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.good
}

// rightsOf returns the permissions that a login gives, or "" if it fails.
func rightsOf(users *acl.Users, name, password string) string {
	if u := users.Authenticate(name, []byte(password)); u != nil {
		return u.Permissions()
	}
	return ""
}

// surprises loads the files as a start does. For each difference from the running server, it returns a pattern for the
// findings that announce it.
func (o *operated) surprises() (want []string) {
	cfg, err := config.Load(o.args, nil, os.ReadFile)
	if err != nil {
		return []string{"would fail to restart: the password file .*password"}
	}
	if k, err := peerKeys(cfg, nil); err != nil {
		want = append(want, `still using its old certificate.*\.pem`)
	} else if m := o.keysInUse(); !m.pair.Leaf.Equal(k.good.pair.Leaf) || !m.clients.Equal(k.good.clients) {
		want = append(want, "no finding excuses that usable files are not loaded")
	}
	users, err := node.LoadUsers(cfg, findFile)
	if err != nil {
		return append(want, "would fail to restart: .*users.acl")
	}
	for _, name := range []string{"default", "app"} {
		for _, password := range []string{"a", "b", "c"} {
			switch now, then := rightsOf(o.server.node.Users(), name, password), rightsOf(users, name, password); {
			case now == then:
			case name == "app" || now != "" && then != "":
				want = append(want, "users-unsaved")
			case password != cfg.RequirePass && then == "": // an earlier password from the file
				want = append(want, "secret-changed|password-ignored|users-unsaved")
			default:
				want = append(want, "password-ignored|users-unsaved")
			}
		}
	}
	return want
}

// step does something that an operator might do, and describes it.
func (o *operated) step(r *random.Rand, other *certtest.Signer) string {
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	password := pick("a", "b", "c")
	switch r.IntN(9) {
	case 0, 1:
		text := pick(password, password, password+"\n", password, "", "a\nb")
		o.put("password", text)
		return fmt.Sprintf("password: %q", text)
	case 2:
		text := pick("", "nonsense", "user app on +get >"+password, "user default on ~* &* +@all >"+password)
		o.put("users.acl", text)
		return "users.acl: " + text
	case 3:
		by := []*certtest.Signer{o.ca, other}[r.IntN(2)]
		o.renew(by, time.Duration(r.IntN(3))*time.Second)
		return "a certificate of " + by.Cert.Subject.CommonName
	case 4:
		which := r.IntN(4)
		o.write(o.roots, [][]byte{nil, o.ca.PEM(), other.PEM(), slices.Concat(o.ca.PEM(), other.PEM())}[which])
		return fmt.Sprintf("CAs: %02b", which)
	}
	command := pick("CONFIG REWRITE", "CONFIG REWRITE", "ACL SAVE", "ACL LOAD", "CONFIG SET requirepass "+password,
		"ACL DELUSER app", "ACL SETUSER app on >"+password, "ACL SETUSER default -flushall",
		"ACL SETUSER default "+pick(">", "<", "resetpass >")+password)
	return fmt.Sprintf("%s: %.4q", command, o.do(strings.Fields(command)...))
}

func TestARestartAdmitsTheSameClientsOrAFindingSaysOtherwise(t *testing.T) {
	for seed := range simtest.Rounds(18) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := operate(t, []string{"", "aclfile DIR/users.acl", "user default on >a ~* &* +@all"}[seed%3])
				r, other := random.New(random.NewPCG(uint64(seed), 0)), certtest.NewSigner("second")
				for range 20 {
					t.Log(o.step(r, other))
					found, m := o.findingsAfter(15*time.Second), o.keysInUse()
					require.NoError(t, m.verifyOwn(), "other nodes must accept this one")
					want := o.surprises()
					for _, pattern := range want {
						if strings.Contains(pattern, "unsaved") && !regexp.MustCompile(pattern).MatchString(found) {
							found = o.findingsAfter(time.Minute) // the operator has this time to save
						}
						require.Regexp(t, pattern, found)
					}
					if want == nil {
						require.NotContains(t, found, "file-unusable")
					}
				}
			})
		})
	}
}

func TestOrdinaryRotationsRaiseNoAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := operate(t, "")
		first := o.keysInUse()
		o.do("ACL", "SETUSER", "app", "on", ">x", "%R~a*", "+@read", "-keys", "(+set ~b)")
		require.Equal(t, "+OK\r\n", o.do("CONFIG", "REWRITE"))
		o.put("password", "")
		o.renew(o.ca, 5*time.Second)
		o.put("password", "b")
		assert.Contains(t, o.findingsAfter(70*time.Second), "secret-changed")
		assert.NotRegexp(t, "file-unusable|users-unsaved|password-ignored", o.log.String())
		assert.False(t, first.pair.Leaf.Equal(o.keysInUse().pair.Leaf), "although nobody has connected")
	})
}

func TestAnUnusablePasswordFileIsAFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := operate(t, "")
		o.put("password", "a\nb\n")
		assert.Contains(t, o.findingsAfter(15*time.Second), o.path("password")+": it has several lines")
		require.NoError(t, os.Remove(o.path("password")))
		assert.Contains(t, o.findingsAfter(5*time.Second), o.path("password"))
		assert.Equal(t, "+OK\r\n", o.do("AUTH", "a"))
	})
}

func TestTheNextStartNeedsTheSecretButReadsNoPipeAgain(t *testing.T) {
	_, err := NextSettings(new(config.Config), []string{os.DevNull}, nil)()
	assert.ErrorIs(t, err, errors.ErrUnsupported)
	missing := filepath.Join(t.TempDir(), "secret")
	_, err = NextSettings(new(config.Config), []string{"--replicated", "--cluster-secret-file", missing}, nil)()
	assert.ErrorContains(t, err, missing)
}

// redated returns a certificate in PEM whose validity is shifted.
func redated(c x509.Certificate, by *certtest.Signer, shift time.Duration) []byte {
	c.NotBefore, c.NotAfter = c.NotBefore.Add(shift), c.NotAfter.Add(shift)
	return certtest.Block("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, &c, by.Cert, c.PublicKey, by.Key)))
}

func TestAReloadRefusesACertificateThatOthersWouldRefuse(t *testing.T) {
	other := certtest.NewSigner("other")
	for _, tt := range []struct {
		by    *certtest.Signer
		shift time.Duration
		alone bool
		want  string
	}{
		{other, 0, false, "signed by a CA in"}, {other, 0, true, ""},
		{authority, -2 * time.Hour, true, "expired"}, {authority, 2 * time.Hour, true, "not valid before"},
	} {
		f := newTLSFiles(t)
		cfg := must(config.Load(append(f.settings(), "--tls-cluster"), nil, nil))
		k := must(loadKeys(cfg, slog.New(slog.DiscardHandler)))
		old := k.good.pair.Leaf
		f.write(f.cert, redated(*old, tt.by, tt.shift))
		k.checked, k.alone = time.Time{}, tt.alone
		assert.Contains(t, fmt.Sprint(k.reload()), cmp.Or(tt.want, "<nil>"))
		assert.Equal(t, tt.want != "", old.Equal(k.good.pair.Leaf), tt.want)
		_, err := loadKeys(cfg, nil)
		assert.NoError(t, err, "a standalone server starts with any dates")
	}
}

func TestExpiryCountsTheChainThatLastsLongest(t *testing.T) {
	root, middle, other := certtest.NewSigner("root"), certtest.NewSigner("middle"), certtest.NewSigner("other")
	cert, key := middle.Issue("server")
	const early, late = -time.Minute, time.Minute
	own := must(tls.X509KeyPair(cert, key)).Leaf.NotAfter
	oldRoot, newRoot := redated(*root.Cert, root, early), redated(*root.Cert, root, late)
	for name, tt := range map[string]struct {
		middle time.Duration
		roots  []byte
		want   time.Time
	}{
		"the root":         {late, oldRoot, root.Cert.NotAfter.Add(early)},
		"the intermediate": {early, other.PEM(), middle.Cert.NotAfter.Add(early)},
		"a renewed root":   {late, slices.Concat(oldRoot, newRoot), own},
		"an unused root":   {late, slices.Concat(redated(*other.Cert, other, early), newRoot), own},
	} {
		f := newTLSFiles(t)
		f.write(f.cert, slices.Concat(cert, redated(*middle.Cert, root, tt.middle)))
		f.write(f.key, key)
		f.write(f.roots, tt.roots)
		assert.Equal(t, tt.want, must(loadKeys(must(config.Load(f.settings(), nil, nil)), nil)).good.expiry, name)
	}
}

func TestTheErrorOfAnEmptyKeyNamesItsFile(t *testing.T) {
	f := newTLSFiles(t)
	f.write(f.key, nil)
	_, err := loadKeys(must(config.Load(f.settings(), nil, nil)), nil)
	assert.ErrorIs(t, err, ErrTLSFiles)
	assert.ErrorContains(t, err, f.key)
}
