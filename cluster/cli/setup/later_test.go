package setup

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func (w *world) add(name, lines string) { w.set(name, w.text(name)+lines) }

// settled checks that a further run writes nothing.
func (w *world) settled() {
	names, _ := w.run("")
	assert.Empty(w.t, names)
}

func (w *world) certificate(prefix string) *x509.Certificate {
	pair, err := tls.X509KeyPair([]byte(w.text(prefix+".pem")), []byte(w.text(prefix+".key")))
	require.NoError(w.t, err)
	return pair.Leaf
}

// validFor checks that the certificates of some hosts have some names.
func (w *world) validFor(hosts, names string) {
	for host := range strings.FieldsSeq(hosts) {
		for name := range strings.FieldsSeq(names) {
			assert.NoError(w.t, w.certificate(host+"-6379/node").VerifyHostname(name), "at %s", host)
		}
	}
}

func TestEachCertificateHasAllNamesThatClientsMayUse(t *testing.T) {
	w := newWorld(t)
	w.run(three)
	w.validFor("a b c", "a b c")
	_, advice := w.run("--tls-names LB.example.com,10.0.0.9 *.cache.example.com")
	assert.Contains(t, advice, "scp -p prod/b-6379/node.pem b:b-6379/\n")
	w.remove("a-6379")
	w.run("--join b,c,d --tls-names fd00:0::9")
	w.settled()
	w.now = w.now.Add(nodeLife)
	w.remove("b-6379/node.pem")
	w.run("")
	w.validFor("b c d", "a b c d lb.example.com 10.0.0.9 x.cache.example.com fd00::9")
	w.start("d-6379", "d")
}

func TestACertificateThatLacksNamesKeepsItsKeyAndItsOwnNames(t *testing.T) {
	w := newWorld(t)
	w.run(three)
	a, err := parseAuthority([]byte(w.text("ca.key")), w.now)
	require.NoError(t, err)
	old := w.certificate("a-6379/node")
	old.DNSNames = []string{"a", "own"}
	der, err := x509.CreateCertificate(rand.Reader, old, a.certificate, old.PublicKey, a.key)
	require.NoError(t, err)
	w.set("a-6379/node.pem", string(certificateText(der)))
	names, _ := w.run("")
	assert.Equal(t, []string{"a-6379/node.pem"}, names)
	w.validFor("a", "a b c own")
}

func TestAfterAReplacementAllFoldersNameThePresentNodes(t *testing.T) {
	const present = "a:6379,b:6379,d:6379"
	for name, replace := range map[string]func(*world){
		"in one run":  func(*world) {},
		"in two runs": func(w *world) { w.run(four) },
	} {
		w := newWorld(t)
		w.run(three)
		w.add("a-6379/duva.conf", "# join x:1\r\ninclude /etc/own.conf\nmaxmemory 1gb")
		w.add("b-6379/duva.conf", "JOIN \"a:6379\" b:6379 c:6379\r\n")
		want := strings.Replace(w.text("a-6379/duva.conf"), "a:6379,b:6379,c:6379", present, 1)
		replace(w)
		w.remove("c-6379")
		_, advice := w.run("--join " + present)
		assert.Equal(t, want, w.text("a-6379/duva.conf"), name)
		for _, host := range []string{"b", "d"} {
			assert.Equal(t, present, strings.Join(w.start(host+"-6379", host).Join, ","), name)
		}
		assert.Contains(t, advice, "\n    join "+present+"\n", name)
		assert.NotContains(t, advice, "scp -p prod/a-6379/duva.conf", "the file on the machine may have changes")
		w.settled()
	}
}

func TestOneServerBecomesThreeWithItsUsersAndSettings(t *testing.T) {
	const grow = "--replicated --join 10.0.0.1:6379,b:6379,c:6379"
	for done := 0; ; done++ { // the number of files that an interrupted run has written
		w := newWorld(t)
		w.run("--bind 10.0.0.1 --maxmemory 1gb")
		w.set("10.0.0.1-6379/users.conf", "user app on >pw ~app:* +@all\n")
		w.add("10.0.0.1-6379/duva.conf", "include users.conf\nmaxmemory 2gb\ndir /srv/own\ntls-auth-clients optional\n"+
			`rename-command FLUSHALL ""`)
		edited, client := w.text("10.0.0.1-6379/duva.conf"), w.text("client/ca.pem")+w.text("client/password")
		p, err := w.plan(grow)
		require.NoError(t, err)
		if done > len(p.files) {
			return
		}
		for _, f := range p.files[:done] {
			w.set(f.name, string(f.content))
		}
		w.run(grow)
		assert.True(t, strings.HasPrefix(w.text("10.0.0.1-6379/duva.conf"), edited))
		assert.Equal(t, 1, strings.Count(w.text("10.0.0.1-6379/duva.conf"), "\njoin "))
		assert.Equal(t, client, w.text("client/ca.pem")+w.text("client/password"))
		for _, host := range []string{"10.0.0.1", "b"} {
			cfg := w.start(host+"-6379", host)
			assert.True(t, cfg.Replicated)
			assert.Len(t, cfg.Join, 3)
			assert.Len(t, cfg.Users, 1)
			assert.Len(t, cfg.Renames, 1)
			assert.EqualValues(t, 2<<30, cfg.MaxMemory)
			assert.Equal(t, config.TLSAuthOptional, cfg.TLSAuthClients)
			assert.Equal(t, host != "b", cfg.Dir == "/srv/own")
			assert.Equal(t, host != "b", cfg.Bind[0] == "10.0.0.1")
		}
		w.settled()
	}
}

func TestNewNodesGetTheFilesThatTheSettingsName(t *testing.T) {
	w := newWorld(t)
	w.run("--join a:6379")
	w.add("a-6379/duva.conf", "aclfile users.acl\n")
	p, err := w.plan(three)
	require.NoError(t, err)
	assert.Equal(t, []string{"every new node needs the aclfile users.acl: copy it to each node's machine"}, p.warnings)
	w.set("a-6379/users.acl", "user app on nopass\n")
	_, advice := w.run(three)
	assert.Equal(t, "user app on nopass\n", w.text(w.start("b-6379", "b").ACLFile))
	assert.Contains(t, advice, "scp -p prod/a-6379/cluster.secret a:a-6379/\n")
	assert.Contains(t, advice, "\n    replicated yes\n")
	assert.Contains(t, advice, "SHUTDOWN SAVE")
}

func TestAServerDoesNotGrowIntoNodesThatAdmitOtherClients(t *testing.T) {
	for want, change := range map[string]func(*world){
		"copy that server's current": func(w *world) { w.remove("a-6379") },
		"differs from the one in":    func(w *world) { w.add("a-6379/duva.conf", "requirepass other\n") },
	} {
		w := newWorld(t)
		w.run("--join a:6379")
		change(w)
		_, err := w.plan(three)
		assert.ErrorContains(t, err, want)
	}
}

func TestEachNodeOfAMachineGetsItsOwnHTTPPortAndDataFolder(t *testing.T) {
	for join, want := range map[string][]int{
		"a:6379,b:6379,c:7000":                         {9121, 9121, 9742},
		"127.0.0.1:6379,127.0.0.2:6379,127.0.0.3:9121": {9122, 9123, 11863},
		"a:65000@7000":                                 {62258},
		"a:6379 --http-port 0":                         {0},
	} {
		w := newWorld(t)
		w.run("--cluster --join " + join)
		for i, address := range regexp.MustCompile(`([\w.]+):(\d+)`).FindAllStringSubmatch(join, -1) {
			folder := address[1] + "-" + address[2]
			cfg := w.start(folder, address[1])
			assert.Equal(t, want[i], cfg.HTTPPort, join)
			assert.Equal(t, "127.0.0.1", strings.TrimPrefix(strings.Join(cfg.HTTPBind, " "), "-"))
			assert.Equal(t, folder+"/data", cfg.Dir)
		}
	}
}

func TestUsualMistakesGetOneWarning(t *testing.T) {
	for flags, want := range map[string]string{
		"--cluster --join a:1,b:1":                   "writes stop while either is down",
		three + " --availability-zone x":             "the same availability-zone",
		"--cluster --join a:1,a:2,a:3 --http-port 9": "the same http-port",
		three + " --http-bind 0.0.0.0":               "add http-tls",
		"--join duva_1:1":                            "reject the host name duva_1",

		three + " --http-port 9 --http-bind * --http-tls":        "",
		"--cluster --join a:1,a:2,a:3 --http-port 0":             "",
		"--availability-zone x --http-bind localhost -::1":       "",
		"--cluster --join a,b@7000,[fd00::1] --tls-names lb-one": "",
		"--join a 7000": "",
	} {
		t.Run(flags, func(t *testing.T) {
			w := newWorld(t)
			p, err := w.plan(flags)
			require.NoError(t, err)
			assert.Len(t, p.warnings, min(len(want), 1))
			assert.Contains(t, strings.Join(p.warnings, ""), want)
			w.run(flags)
			p, _ = w.plan("")
			assert.Empty(t, p.warnings, "the operator may have corrected the files of the nodes")
		})
	}
}

func TestTheCertificateForClientsIsNotThatOfANode(t *testing.T) {
	w := newWorld(t)
	w.run(three + " --tls-auth-clients yes")
	assert.Equal(t, config.TLSAuthYes, w.start("a-6379", "a").TLSAuthClients)
	assert.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, w.certificate("client/client").ExtKeyUsage)
	w.settled()
	w.now = w.now.Add(nodeLife - day)
	_, advice := w.run("")
	assert.Contains(t, advice, "prod/client/client.pem")
}

func TestAJoinKeepsTheOperatorsOwnNames(t *testing.T) {
	for own, kept := range map[string]string{
		"a.lan:6379 b.lan:6379":    "a.lan:6379,b.lan:6379",
		"a:6379,b.lan:6379,c:6379": "b.lan:6379",
		`C:6379 "b:6379@7000"`:     "b:6379@7000",
		"b.lan 6379":               "b.lan:6379",
	} {
		w := newWorld(t)
		w.run(three)
		edited := strings.Replace(w.text("a-6379/duva.conf"), "a:6379,b:6379,c:6379", own, 1)
		w.set("a-6379/duva.conf", edited)
		w.settled()
		w.run(four)
		assert.Equal(t, edited, w.text("a-6379/duva.conf"))
		w.remove("c-6379")
		_, advice := w.run("--join a,b,d")
		assert.Equal(t, strings.Replace(edited, own, "a:6379,b:6379,d:6379,"+kept, 1), w.text("a-6379/duva.conf"))
		assert.Equal(t, 1, strings.Count(advice, "\n    join "), "the other nodes must not get the edited line")
		w.settled()
	}
}

// Release 0.6.0 kept no record of a removed node, so its name looks like one that the operator has chosen.
func TestAJoinWithAnUnknownNodeGetsAWarning(t *testing.T) {
	w := newWorld(t)
	w.run(three)
	w.run(four)
	w.remove("c-6379")
	w.set("init.conf", "replicated yes\njoin a:6379,b:6379,d:6379\n")
	p, err := w.plan("")
	require.NoError(t, err)
	require.Len(t, p.warnings, 3)
	assert.Contains(t, p.warnings[0], "a-6379/duva.conf lists c:6379,")
}

func TestAServerThatBecomesANodeNeedsItsClusterPortOpened(t *testing.T) {
	w := newWorld(t)
	w.run("--join a:6379")
	_, advice := w.run("--replicated --join a:6379,b:7000,c:7000")
	assert.Contains(t, advice, "on TCP and UDP port 16379, 17000.")
}
