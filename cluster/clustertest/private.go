package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
)

// private is the script of a client that shares its keys with nobody, so a model knows each reply to the byte. After a
// command with an unclear outcome there are two models: one in which it took effect, and one in which it did not. Each
// further reply deletes the models that it contradicts. One must remain.
type private struct {
	w      *World
	name   string
	number int    // counts the sets of keys
	tag    string // the hash tag of the present set
	draw   *nodetest.Private
	models []*nodetest.Model
}

// modelsMax is the largest number of models. Beyond it, the client begins anew with other keys.
const modelsMax = 32

func newPrivate(w *World, name string) *private {
	p := &private{w: w, name: name}
	p.anew()
	return p
}

// anew makes the client use new keys.
func (p *private) anew() {
	p.number++
	delete(p.w.net.relayed, p.tag)
	p.tag = fmt.Sprintf("%s.%d", p.name, p.number)
	p.draw = nodetest.NewClustered(p.w.World, p.tag, p.w.Plan.Clocks)
	p.models = []*nodetest.Model{p.draw.Model}
}

func (p *private) next() []string { return p.draw.Draw() }

// sending forgets when another node has got an earlier command, or an earlier attempt at this one.
func (p *private) sending() { p.w.net.relayed[p.tag] = 0 }

func (p *private) replied(args []string, r nodetest.Reply) {
	if at := p.w.net.relayed[p.tag]; at != 0 { // the command ran at the time of another node
		r.At = at
	}
	var first error
	p.models = slices.DeleteFunc(p.models, func(m *nodetest.Model) bool {
		err := m.Judge(args, r)
		if err != nil && args[0] == "OBJECT" && (string(r.Raw) == "$6\r\nembstr\r\n" || string(r.Raw) == "$3\r\nint\r\n") { // a snapshot does not say that a short string was changed
			r := r
			r.Raw = []byte("$3\r\nraw\r\n")
			err = m.Judge(args, r)
		}
		if first == nil {
			first = err
		}
		return err != nil
	})
	if len(p.models) == 0 {
		p.w.Failf("%s: the reply to %.100q is %.300q: %v", p.name, args, r.Raw, first)
	}
}

func (p *private) unclear(args []string, sent time.Duration, late bool) {
	if late || 2*len(p.models) > modelsMax || relative(args) || slices.ContainsFunc(p.models, func(m *nodetest.Model) bool {
		return m.Expires(p.w.millis(sent)-1000, p.w.Millis()+1000)
	}) {
		p.anew()
		return
	}
	for _, m := range slices.Clone(p.models) {
		done := m.Clone()
		_ = done.Judge(args, nodetest.Reply{At: p.w.Millis() * 1000})
		p.models = append(p.models, done)
	}
}

func (p *private) refused() {}

// relative reports whether the result of a command depends on its time.
func relative(args []string) bool {
	switch args[0] {
	case "EXPIRE", "PEXPIRE", "SETEX", "PSETEX":
		return true
	case "RESTORE":
		return !slices.Contains(args, "ABSTTL")
	}
	return slices.ContainsFunc(args, func(a string) bool { return strings.EqualFold(a, "EX") || strings.EqualFold(a, "PX") })
}
