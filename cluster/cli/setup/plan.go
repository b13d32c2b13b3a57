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

// File names. A node's folder may also be its data directory, so none of these may clash with a server's data files.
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

const secretBytes = 24 // random bytes in a password or secret

// plan is the result of a run, before anything is written.
type plan struct {
	files    []file // in the order in which they must be written
	mode     string
	nodes    []outcome
	warnings []string // warnings about the settings
	grows    bool     // a standalone server becomes a cluster
	mutual   bool     // clients need a certificate
}

// file is a file to write. Its name is relative to the --init directory.
type file struct {
	name    string
	content []byte
}

// outcome says what a run does for a node.
type outcome struct {
	node
	isNew   bool      // no earlier run has told the operator to start it
	written []string  // the names of its files in the plan
	changed string    // the lines to change in its existing duva.conf
	ends    time.Time // when its certificate expires
}

// planner builds a plan. After the first error, the rest of the plan is meaningless.
type planner struct {
	plan
	dir    fs.FS
	now    time.Time
	random io.Reader
	err    error

	deployment  deployment
	known       []node // the nodes of this run and of the previous one
	updateJoins bool   // every node's join setting must be updated to list all current nodes
	authority   authority
	originals   map[string][]byte // contents of the files that are copied to several folders, by name
}

// makePlan returns the files that must be written to dir to satisfy the flags in cfg.
func makePlan(cfg *config.Config, dir fs.FS, now time.Time, random io.Reader) (plan, error) {
	p := &planner{dir: dir, now: now, random: random}
	first := !p.has(recordFile)
	earlier, err := p.resolveDeployment(cfg, first)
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
	// The join setting of an added node normally lists only the nodes from earlier runs. If the node listed itself too,
	// it could create a second cluster while the earlier nodes are still creating theirs.
	//
	// Every node gets the full new list in two cases: a standalone server becomes a cluster, or an earlier node has
	// left, so that the nodes in the old list can no longer create a cluster.
	stay := earlier.common(d)
	p.known = slices.Concat(earlier.nodes, d.nodes)
	p.updateJoins = p.grows || len(stay) < len(earlier.nodes)
	join := stay
	if p.updateJoins {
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
	if p.updateJoins || len(stay) != len(d.nodes) || len(d.names) != len(earlier.names) {
		p.write(recordFile, d.record())
	}
	if len(d.nodes) == 2 && p.writes(recordFile) {
		p.warn(config.TwoNodesWarning)
	}
	p.mutual = !strings.EqualFold(cmp.Or(d.setting("tls-auth-clients"), "no"), "no")
	if p.mutual {
		p.planCertificate(clientKeyFile, clientCertificateFile, nil)
	}
	p.copyOriginals(clientFolder, rootsFile, passwordFile)
	p.mode = d.mode
	return p.plan, p.err
}

// resolveDeployment sets p.deployment, and returns the deployment from earlier runs. On the first run, they are the
// same.
func (p *planner) resolveDeployment(cfg *config.Config, first bool) (earlier deployment, err error) {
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

// unfinished matches the temporary files that vfs.WriteFile leaves behind after a crash.
var unfinished = regexp.MustCompile(`\.\d+\.tmp$`)

// checkUnused returns an error if a directory without init.conf contains anything but the leftovers of an interrupted
// first run.
func (p *planner) checkUnused() error {
	entries, err := fs.ReadDir(p.dir, ".")
	own := []string{"lost+found"}
	if p.has(authorityFile) { // a run writes this file first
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

// planOriginals reads the CA and the secrets. The first run generates any that are missing. password comes from the
// flags, and may be "".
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

// newSecret returns the contents of a secret file: the given secret, or else a random one that is safe in a URL.
func (p *planner) newSecret(given string) ([]byte, error) {
	if given != "" {
		return []byte(given + "\n"), nil
	}
	secret := make([]byte, secretBytes)
	_, err := io.ReadFull(p.random, secret)
	return fmt.Appendf(nil, "%x\n", secret), err
}

// planNode completes a node's folder. duva.conf comes last, so that a server cannot start from an incomplete folder.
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

// planCertificate writes a key if there is none, and a certificate unless the existing one matches the key, covers all
// hosts, and is valid for longer than renewBefore. It returns the certificate's expiration time.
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
		case err != nil: // the certificate is corrupt, or its key was lost, so issue a new one
		case pair.Leaf.CheckSignatureFrom(p.authority.certificate) != nil:
			p.fail(fmt.Errorf("the CA in %s did not sign %s: restore the original CA file",
				authorityFile, name))
		default:
			old := hostsIn(pair.Leaf)
			hosts = union(old, hosts...) // keep the old names, because clients may rely on them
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

// copyOriginals adds the shared files that a folder is missing. It fails if another folder's copy of such a file
// differs from the original, because it cannot tell which one the cluster uses.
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

// read returns the contents that a file would have after the plan so far.
func (p *planner) read(name string) ([]byte, error) {
	name = filepath.ToSlash(name) // package config joins paths with the OS separator
	if i := slices.IndexFunc(p.files, func(f file) bool { return f.name == name }); i >= 0 {
		return p.files[i].content, nil
	}
	return fs.ReadFile(p.dir, name)
}

// has reports whether the directory contains a file or folder. If that cannot be determined, the plan fails.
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
