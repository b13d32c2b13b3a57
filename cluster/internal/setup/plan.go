package setup

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"duva/config"
)

// The names of the files. None is that of a file in a server's dir, which a node's folder may be.
const (
	recordFile      = "init.conf"
	authorityFile   = "ca.key"
	passwordFile    = "password"
	secretFile      = "cluster.secret"
	rootsFile       = "ca.pem"
	settingsFile    = "duva.conf"
	certificateFile = "node.pem"
	keyFile         = "node.key"
	clientFolder    = "client"

	clientCertificateFile = clientFolder + "/client.pem"
	clientKeyFile         = clientFolder + "/client.key"
)

const secretBytes = 24 // of randomness in a password or a secret

// plan is the result of a run, before anything is written.
type plan struct {
	files    []file // in the order in which they must be written
	mode     string
	nodes    []outcome
	warnings []string // about the settings
	grows    bool     // a standalone server becomes a cluster
	mutual   bool     // clients have a certificate
}

// file is a file to write. Its name begins at the directory of --init.
type file struct {
	name    string
	content []byte
}

// outcome says what a run does for a node.
type outcome struct {
	node
	isNew   bool      // no earlier run has told the operator to start it
	written []string  // the names of its files in the plan
	changed string    // the lines that its existing duva.conf needs
	ends    time.Time // of its certificate
}

// planner makes a plan. After the first error, the rest of the plan has no meaning.
type planner struct {
	plan
	dir    fs.FS
	now    time.Time
	random io.Reader
	err    error

	deployment deployment
	known      []node // those of this run and of the last one
	regroups   bool   // the join of each node must name all present ones
	authority  authority
	originals  map[string][]byte // the content of the files that several folders have, by name
}

// makePlan returns the files that a directory lacks for the flags in cfg.
func makePlan(cfg *config.Config, dir fs.FS, now time.Time, random io.Reader) (plan, error) {
	p := &planner{dir: dir, now: now, random: random}
	first := !p.has(recordFile)
	earlier, err := p.settle(cfg, first)
	if err = cmp.Or(p.err, err); err != nil {
		return plan{}, err
	}
	if p.planOriginals(cfg.RequirePass, first); p.err != nil {
		return plan{}, p.err
	}
	d := p.deployment
	if first {
		p.write(recordFile, d.record())
	}
	// An added node looks only for the earlier ones. If it found itself in join, it could create a second cluster
	// while they are creating theirs. But after one of them has left, they can create no cluster with their old join.
	stay := earlier.common(d)
	p.known = slices.Concat(earlier.nodes, d.nodes)
	p.regroups = p.grows || len(stay) < len(earlier.nodes)
	join := stay
	if p.regroups {
		join = d.nodes
	}
	finished := p.has(path.Join(clientFolder, passwordFile))
	for _, n := range d.nodes {
		o := p.planNode(n, join)
		certificate := path.Join(n.folder(), certificateFile)
		renewed := p.has(certificate) && slices.Contains(o.written, certificate)
		o.isNew = !finished && !renewed && o.changed == "" || !slices.Contains(stay, n)
		p.nodes = append(p.nodes, o)
	}
	if p.regroups || len(stay) != len(d.nodes) || len(d.names) != len(earlier.names) {
		p.write(recordFile, d.record())
	}
	if len(d.nodes) == 2 && p.writes(recordFile) {
		p.warn(config.TwoNodesWarning)
	}
	p.mutual = !strings.EqualFold(cmp.Or(d.given("tls-auth-clients"), "no"), "no")
	if p.mutual {
		p.planCertificate(clientKeyFile, clientCertificateFile, nil)
	}
	p.copyOriginals(clientFolder, rootsFile, passwordFile)
	p.mode = d.mode
	return p.plan, p.err
}

// settle sets the deployment, and returns that of the earlier runs. For the first run, they are the same.
func (p *planner) settle(cfg *config.Config, first bool) (earlier deployment, err error) {
	asked, err := describe(cfg, first)
	if err != nil {
		return earlier, err
	}
	if first {
		p.deployment = asked
		return asked, cmp.Or(asked.check(), p.checkUnused())
	}
	recorded, err := config.Load([]string{"--init", ".", "--include", recordFile}, nil, p.read)
	if err == nil {
		earlier, err = describe(recorded, false)
	}
	if err != nil {
		return earlier, fmt.Errorf("%s is invalid: %w", recordFile, err)
	}
	p.deployment, err = earlier.extend(asked, func(n node) bool { return p.has(n.folder()) })
	p.grows = p.deployment.mode != earlier.mode && len(earlier.nodes) > 0
	if p.grows && err == nil {
		err = p.inherit(earlier.nodes[0])
	}
	return earlier, cmp.Or(err, p.deployment.check())
}

// unfinished matches the files that vfs.WriteFile leaves behind in a crash.
var unfinished = regexp.MustCompile(`\.\d+\.tmp$`)

// checkUnused returns an error if a directory without init.conf has more than an interrupted first run has left.
func (p *planner) checkUnused() error {
	entries, err := fs.ReadDir(p.dir, ".")
	own := []string{"lost+found"}
	if p.has(authorityFile) { // it is written first
		own = append(own, authorityFile, passwordFile, secretFile)
	}
	for _, e := range entries {
		if !slices.Contains(own, e.Name()) && !unfinished.MatchString(e.Name()) {
			return fmt.Errorf("the directory contains %s, but no %s from an earlier run: choose a new or empty "+
				"directory, or restore that file", e.Name(), recordFile)
		}
	}
	return err
}

// planOriginals reads the authority and the secrets. The first run makes those that are missing. password is that of
// the flags, or "".
func (p *planner) planOriginals(password string, first bool) {
	original := func(name string, create func() ([]byte, error)) []byte {
		content, err := p.read(name)
		switch missing := errors.Is(err, fs.ErrNotExist); {
		case missing && (first || p.grows && name == secretFile):
			content, err = create()
			p.write(name, content)
		case missing, err == nil && len(config.SecretIn(content)) == 0:
			err = fmt.Errorf("%s is missing or empty, and generating a new one would lock out all nodes and clients: "+
				"restore it from a backup. The nodes keep working without it until their certificates expire", name)
		}
		p.fail(err)
		return content
	}
	var err error
	text := original(authorityFile, func() ([]byte, error) { return newAuthority(p.now, p.random) })
	if p.authority, err = parseAuthority(text, p.now); err != nil {
		p.fail(err)
		return
	}
	p.originals = map[string][]byte{rootsFile: certificateText(p.authority.certificate.Raw)}
	p.originals[passwordFile] = original(passwordFile, func() ([]byte, error) { return p.newSecret(password) })
	if password != "" && password != string(bytes.TrimSpace(p.originals[passwordFile])) {
		p.fail(errors.New("the directory already has a different password, which --init never replaces: remove " +
			"--requirepass"))
	}
	if p.deployment.mode != "" {
		p.originals[secretFile] = original(secretFile, func() ([]byte, error) { return p.newSecret("") })
	}
}

// newSecret returns the content of a file with a secret: the given one, or else a random one that fits into a URL.
func (p *planner) newSecret(given string) ([]byte, error) {
	if given != "" {
		return []byte(given + "\n"), nil
	}
	secret := make([]byte, secretBytes)
	_, err := io.ReadFull(p.random, secret)
	return fmt.Appendf(nil, "%x\n", secret), err
}

// planNode completes the folder of a node. The settings come last, so that an incomplete folder starts no server.
func (p *planner) planNode(n node, join []node) outcome {
	folder, before := n.folder(), len(p.files)
	o := outcome{node: n}
	o.ends = p.planCertificate(path.Join(folder, keyFile), path.Join(folder, certificateFile),
		p.deployment.certified(n))
	p.copyOriginals(folder, rootsFile, passwordFile)
	if p.deployment.mode != "" {
		p.copyOriginals(folder, secretFile)
	}
	o.changed = p.planSettings(n, join)
	for _, f := range p.files[before:] {
		o.written = append(o.written, f.name)
	}
	return o
}

// planCertificate writes a key and a certificate, unless there is a pair that lasts and has all hosts. It returns the
// end of the certificate.
func (p *planner) planCertificate(keyName, name string, hosts []string) (ends time.Time) {
	if !p.has(keyName) {
		text, err := newKey(p.random)
		p.fail(err)
		p.write(keyName, text)
	}
	keyText, err := p.read(keyName)
	p.fail(err)
	if p.has(name) {
		text, err := p.read(name)
		p.fail(err)
		switch pair, err := tls.X509KeyPair(text, keyText); {
		case err != nil: // it is damaged, or its key is lost
		case pair.Leaf.CheckSignatureFrom(p.authority.certificate) != nil:
			p.fail(fmt.Errorf("the CA in %s did not sign %s: restore the original CA file",
				authorityFile, name))
		default:
			old := hostsIn(pair.Leaf)
			hosts = union(old, hosts...) // clients may rely on any of them
			lasts := pair.Leaf.NotAfter.Sub(p.now) > renewBefore && !p.now.Before(pair.Leaf.NotBefore)
			if lasts && len(hosts) == len(old) {
				return pair.Leaf.NotAfter
			}
		}
	}
	key, err := parseKey(keyText)
	if err != nil {
		p.fail(fmt.Errorf("%s: %w: restore the file, or delete it to generate a new key", keyName, err))
		return ends
	}
	text, err := p.authority.issue(hosts, key, p.now, p.random)
	p.fail(err)
	p.write(name, text)
	return p.now.Add(nodeLife)
}

// copyOriginals gives a folder the shared files that it lacks. If the operator has changed only some copies of such a
// file, it is unknown which one the cluster uses.
func (p *planner) copyOriginals(folder string, names ...string) {
	for _, name := range names {
		if p.has(path.Join(folder, name)) {
			continue
		}
		copies := []string{path.Join(clientFolder, name)}
		for _, n := range p.deployment.nodes {
			copies = append(copies, path.Join(n.folder(), name))
		}
		for _, other := range copies {
			content, err := p.read(other)
			if err == nil && !bytes.Equal(config.SecretIn(content), config.SecretIn(p.originals[name])) {
				p.fail(fmt.Errorf("%s differs from the original at the top of the directory, so %s could get the "+
					"wrong one: update every copy in the directory to match what the nodes use", other, folder))
			}
		}
		p.write(path.Join(folder, name), p.originals[name])
	}
}

// read returns the content that a file has after the plan so far.
func (p *planner) read(name string) ([]byte, error) {
	name = filepath.ToSlash(name) // package config joins names as the system does
	if i := slices.IndexFunc(p.files, func(f file) bool { return f.name == name }); i >= 0 {
		return p.files[i].content, nil
	}
	return fs.ReadFile(p.dir, name)
}

// has reports whether the directory has a file or a folder. If that is unknown, the plan fails.
func (p *planner) has(name string) bool {
	_, err := fs.Stat(p.dir, name)
	if !errors.Is(err, fs.ErrNotExist) {
		p.fail(err)
	}
	return err == nil
}

func (p *planner) write(name string, content []byte) { p.files = append(p.files, file{name, content}) }

func (p *plan) writes(name string) bool {
	return slices.ContainsFunc(p.files, func(f file) bool { return f.name == name })
}

func (p *planner) warn(texts ...string) { p.warnings = union(p.warnings, texts...) }

func (p *planner) fail(err error) { p.err = cmp.Or(p.err, err) }
