package setup

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// advice returns the outcome for each node, and the commands that the operator should run next. dir is the value of
// --init.
func (p *plan) advice(dir string) string {
	in := func(name string) string { return shellWord(path.Join(dir, name)) }
	var text strings.Builder
	var copies, starts, updates, edits, stops, ports []string
	for _, o := range p.nodes {
		state, machine := "unchanged", o.host+":"
		if o.isIPv6() {
			machine = "[" + o.host + "]:"
		}
		settings := path.Join(o.folder(), settingsFile)
		if o.isLocal() {
			settings = in(settings)
		}
		switch {
		case o.isNew && o.isLocal():
			state, starts = "new", append(starts, "duva "+settings+" &")
		case o.isNew:
			state, starts = "new", append(starts, "duva "+settings)
			copies = append(copies, "scp -rp "+in(o.folder())+" "+shellWord(machine))
		case len(o.written) > 0:
			state = "updated"
		}
		if p.mode != "" && (o.isNew || p.grows) && !o.isLocal() {
			ports = union(ports, o.peerPort)
		}
		if o.changed != "" && !o.isNew && !o.isLocal() {
			edits = union(edits, strings.Split(o.changed, "\n")...)
		}
		if p.grows && !o.isNew {
			stops = append(stops, "duva "+settings+" --do SHUTDOWN SAVE")
		}
		for _, name := range o.written {
			// Don't overwrite duva.conf, which the operator may have edited on the node's machine.
			if !o.isNew && !o.isLocal() && path.Base(name) != settingsFile {
				updates = append(updates, "scp -p "+in(name)+" "+shellWord(machine+o.folder()+"/"))
			}
		}
		fmt.Fprintf(&text, "%s: %s, certificate valid until %s\n", path.Join(dir, o.folder()), state, date(o.ends))
	}
	step := func(sentence string, commands ...string) {
		if len(commands) > 0 {
			text.WriteString("\n" + sentence + "\n    " + strings.Join(commands, "\n    ") + "\n")
		}
	}
	step("Copy these files to the nodes' folders. Running nodes load a new certificate without a restart:", updates...)
	step("Append these lines to the "+settingsFile+" of each running server. They take effect on restart:", edits...)
	if p.writes(clientCertificateFile) {
		step("Give your clients the new client certificate:", in(clientCertificateFile))
	}
	step("Copy each new folder to its machine:", copies...)
	if len(ports) > 0 {
		text.WriteString("\nAllow traffic between the machines on TCP and UDP port " + strings.Join(ports, ", ") + ".\n")
	}
	if len(starts)+len(stops) == 0 {
		return text.String()
	}
	if p.mode != "" && len(starts) == len(p.nodes) {
		step("Start each node on its machine. A new cluster forms once all of them are running:", starts...)
	} else {
		step("Start each new server on its machine:", starts...)
	}
	step("Stop the standalone server with this command, then start it again. The cluster takes over its keys:",
		stops...)
	first, flags := p.nodes[0], ""
	if p.mode == "cluster" {
		flags = " -c"
	}
	if p.mutual {
		flags += " --cert " + in(clientCertificateFile) + " --key " + in(clientKeyFile)
	}
	step("Give your clients the folder "+path.Join(dir, clientFolder)+", then test the connection:",
		`export REDISCLI_AUTH="$(cat `+in(path.Join(clientFolder, passwordFile))+`)"`,
		fmt.Sprintf("redis-cli%s -h %s -p %s --tls --cacert %s PING",
			flags, first.host, first.port, in(path.Join(clientFolder, rootsFile))))
	step("Keep "+dir+" private, and back it up. To renew the certificates, run this in the "+
		fmt.Sprintf("%d days before they expire:", renewBefore/day), "duva --init "+shellWord(dir))
	return text.String()
}

var plainWord = regexp.MustCompile(`^[\w./:@+-]+$`)

// shellWord quotes text as a single shell word, if necessary.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
