package commandgen

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// Databases is the number of databases that the steps use.
const Databases = 2

// Step holds the commands that a client sends together.
type Step struct {
	DB          int
	Commands    []Command
	Transaction bool // if false, the commands are sent as a pipeline
}

// Command is the name of a command and its arguments.
type Command []string

// Args returns a copy of the command as byte slices.
func (c Command) Args() [][]byte {
	args := make([][]byte, len(c))
	for i, word := range c {
		args[i] = []byte(word)
	}
	return args
}

// Call returns a cache.Call for the command, with its own Reply. The command must be in t.
func (c Command) Call(t *cache.Table, l *cache.Layout) *cache.Call {
	args := c.Args()
	call := &cache.Call{Cmd: t.Find(args), Args: args, Reply: new(resp.Reply)}
	if call.Cmd.Open != nil && call.Cmd.Patterns(args) != "" {
		call.Cmd = call.Cmd.Open
	}
	n, _ := call.Cmd.CountKeys(args)
	for i := range n {
		call.Keys = append(call.Keys, l.Key(args[call.Cmd.KeyAt(args, i)]))
	}
	return call
}

// String formats the command, truncating long arguments and long argument lists.
func (c Command) String() string {
	const shown = 40
	return fmt.Sprintf("%.30q (%d words)", []string(c[:min(len(c), shown)]), len(c))
}

// Generator generates the steps for one seed.
type Generator struct {
	rand      *rand.Rand
	groups    []string // the command groups that this seed prefers
	size      int      // number of elements in a large container
	length    int      // bytes of a large string
	textEvery int      // one in this many elements is not an integer; 0 if all are integers
	suffix    string   // appended to most non-integer elements

	sendsBulk bool // see NewBulk

	choices map[string]string // overrides entries of wordsByName; may be nil

	now    cache.Millis
	prefix string  // key prefix for the current step
	group  string  // command group of the current step
	pinned string  // if not "", the key that the current step uses instead of random ones
	series *series // elements for the current step's long lists, or nil
}

// New returns a generator for seed.
func New(seed uint64) *Generator {
	g := &Generator{rand: rand.New(rand.NewPCG(seed, 0))}
	all := groups()
	g.groups = []string{all[seed%uint64(len(all))]}
	for g.oneIn(2) {
		g.groups = append(g.groups, g.pick(all...))
	}
	g.size = g.pick(10, 150, 600, 1500)
	g.length = g.pick(300, 20_000, 100_000, 1_100_000, 1_100_000)
	g.textEvery = g.pick(0, 1, 1, 2, 200)
	g.suffix = g.bytes(g.pick(0, 0, 0, 120))
	return g
}

// Next returns the next step. Its expiration times are close to now.
func (g *Generator) Next(now cache.Millis) Step { return g.step(now, "") }

// Unrelated is like Next, but uses a different key prefix.
func (g *Generator) Unrelated(now cache.Millis) Step { return g.step(now, "other:") }

// Delay returns the time that passes before the next step.
func (g *Generator) Delay() cache.Millis { return cache.Millis(g.skewed(2000)) }

func (g *Generator) step(now cache.Millis, prefix string) (s Step) {
	g.now, g.prefix, g.group, g.pinned = now, prefix, g.pick(g.groups...), ""
	if g.oneIn(30) {
		s.DB = 1
	}
	switch n := g.rand.IntN(100); {
	case g.sendsBulk && g.oneIn(5):
		s.Commands, s.Transaction = g.bulk(), g.oneIn(3)
		if g.oneIn(6) {
			s.Commands = []Command{script(s.Commands)}
		}
	case n < 15:
		s.Commands = g.renew(g.keyOf(g.group))
	case n < 18:
		s.Commands = g.burst()
	case n < 35:
		s.Commands = []Command{script(g.several())}
	case n < 60:
		s.Commands, s.Transaction = g.several(), true
		if g.oneIn(5) {
			s.Commands = slices.Insert(s.Commands, g.rand.IntN(len(s.Commands)), script(g.several()))
		}
	default:
		s.Commands = g.several()
	}
	return s
}

// several returns a few commands.
func (g *Generator) several() (commands []Command) {
	for range 1 + g.rand.IntN(4) {
		commands = append(commands, g.command(g.row()))
	}
	return commands
}

// burst returns many calls of one command for one key. It prefers the commands that write at an offset.
func (g *Generator) burst() (commands []Command) {
	r := g.row()
	for r.Flags&cache.Write == 0 || !r.HasOneKey() || r.Long || r.Reach == 0 && !g.oneIn(10) {
		r = g.row()
	}
	g.pinned = g.keyOf(g.group)
	if g.oneIn(2) {
		commands = g.renew(g.pinned)
	}
	for range 80 {
		commands = append(commands, g.command(r))
	}
	return commands
}

// row picks a command. It prefers commands in the current group, and long-running commands that run in time slices.
func (g *Generator) row() *row {
	for {
		r, rarity := g.pick(rows()...), 400
		switch {
		case r.Name == "pfselftest": // slow, and uses no keys
			continue
		case r.Group == g.group && r.Long:
			rarity = 1
		case r.Group == g.group, r.Group == generic && r.Long:
			rarity = 2
		case r.Group == generic:
			rarity = 12
		}
		if g.oneIn(rarity) {
			return r
		}
	}
}

// recorder is a script that runs the commands in its arguments, each of which is preceded by its word count. It stores
// digests of their replies in a key, because the replies themselves are not visible when a log is replayed.
const recorder = `local at, replies = 1, {}
while ARGV[at] do
	local last = at + ARGV[at]
	local reply = redis.pcall(unpack(ARGV, at + 1, last))
	redis.call('RPUSH', KEYS[1], ARGV[at + 1] .. ' ' .. redis.sha1hex(cmsgpack.pack(reply)))
	replies[#replies + 1], at = reply, last + 1
end
return replies`

// script returns an EVAL that runs commands.
func script(commands []Command) Command { return Eval(recorder, "replies", commands) }

// Eval returns an EVAL of the script text with one key. Its arguments are the commands, each preceded by its word
// count.
func Eval(text, key string, commands []Command) Command {
	eval := Command{"eval", text, "1", key}
	for _, c := range commands {
		eval = append(append(eval, strconv.Itoa(len(c))), c...)
	}
	return eval
}

// keyOf returns one of the keys that usually hold the given group's type.
func (g *Generator) keyOf(group string) string {
	if group == generic {
		group = g.group
	}
	return g.prefix + group + ":" + strconv.Itoa(g.rand.IntN(3))
}

// key returns a key for command r. The key may not exist, or may have the wrong type.
func (g *Generator) key(r *row) string {
	switch {
	case g.series != nil && !r.HasOneKey():
		return g.keyInList()
	case g.pinned != "":
		return g.pinned
	case g.oneIn(8):
		return g.prefix + "rare:" + strconv.Itoa(g.rand.IntN(8))
	case g.oneIn(15):
		return g.keyOf(g.pick(g.groups...))
	case r.Name == "lcs": // too slow with large strings
		return g.weightKey()
	}
	return g.keyOf(r.Group)
}

// weightKey returns a key that the generated SORT patterns refer to.
func (g *Generator) weightKey() string { return g.prefix + "weight:" + g.elementAt(g.rand.IntN(4)) }

func (g *Generator) oneIn(n int) bool { return g.rand.IntN(n) == 0 }

// skewed returns a number from 0 to limit. Both small and large results are common.
func (g *Generator) skewed(limit int) int {
	return g.rand.IntN(1 + min(limit, g.pick(3, 3+limit/16, limit)))
}

// word picks a word from a space-separated list.
func (g *Generator) word(list string) string { return g.pick(strings.Fields(list)...) }

func (g *Generator) pick[T any](from ...T) T { return from[g.rand.IntN(len(from))] }
