package commandgen

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"duva/cache"
	"duva/resp"
)

// generic is the command group for keys of any type.
const generic = "generic"

// row is a command with its parsed syntax.
type row struct {
	*cache.Command
	arguments []cache.Argument
}

var table = sync.OnceValue(func() *cache.Table { return cache.NewTable(cache.Commands) })

// rows returns the commands and subcommands in cache.Commands that have a Run function.
var rows = sync.OnceValue(func() (all []*row) {
	for _, cmd := range table().All() {
		if cmd.Run != nil {
			var docs resp.Reply
			cache.AppendDocs(&docs, cmd)
			all = append(all, &row{cmd, argumentOf(decode(&docs)).Args})
		}
	}
	return all
})

// groups returns the command groups that are specific to one value type.
func groups() (all []string) {
	for _, r := range rows() {
		if r.HasKeys() && r.Group != generic && !slices.Contains(all, r.Group) {
			all = append(all, r.Group)
		}
	}
	return all
}

func decode(r *resp.Reply) resp.Value {
	v, _, err := resp.Decode(r.AppendTo(nil))
	if err != nil {
		panic("sequence: " + err.Error())
	}
	return v
}

// argumentOf parses the description of a command or an argument in a COMMAND DOCS reply.
func argumentOf(docs resp.Value) (a cache.Argument) {
	for pair := range slices.Chunk(docs.List, 2) {
		switch v := pair[1]; string(pair[0].Text) {
		case "name":
			a.Name = string(v.Text)
		case "type":
			a.Type = string(v.Text)
		case "token":
			a.Token = string(v.Text)
		case "flags":
			has := func(flag string) bool {
				return slices.ContainsFunc(v.List, func(f resp.Value) bool { return string(f.Text) == flag })
			}
			a.Optional, a.Multiple, a.MultipleToken = has("optional"), has("multiple"), has("multiple_token")
		case "arguments":
			for _, part := range v.List {
				a.Args = append(a.Args, argumentOf(part))
			}
		}
	}
	return a
}

// builder builds one invocation of a command.
type builder struct {
	*Generator
	row     *row
	words   Command
	repeats int    // length of every list, so that there are as many weights as keys
	order   string // kind of sorted set range: "BYSCORE", "BYLEX", or "" for ranks
}

// command returns a random invocation that follows r's syntax.
func (g *Generator) command(r *row) Command {
	b := builder{Generator: g, row: r, words: strings.Split(r.Name, "|"), repeats: 1 + g.rand.IntN(3)}
	if r.HasOneKey() && r.Group != generic && r.Group != "json" && g.pinned == "" && g.oneIn(3) {
		b.repeats = 1 + g.skewed(g.size)
	}
	if g.series != nil {
		b.repeats = g.series.count
	}
	switch {
	case strings.Contains(r.Syntax, "BYLEX"):
		b.order = g.pick("", "BYSCORE", "BYLEX")
	case strings.Contains(r.Name, "lex"):
		b.order = "BYLEX"
	case strings.Contains(r.Syntax, "min:double"):
		b.order = "BYSCORE"
	}
	b.addAll(r.arguments)
	if !r.AllowsArity(len(b.words)) { // the syntax marks a required argument as optional
		return g.command(r)
	}
	return b.words
}

func (b *builder) addAll(arguments []cache.Argument) {
	for _, a := range arguments {
		switch {
		case a.Name == "byscore_bylex":
			b.words = append(b.words, strings.Fields(b.order)...)
		case !a.Optional || b.rand.IntN(5) < 2:
			b.add(a)
		}
	}
}

// add adds an argument with its token and its repetitions.
func (b *builder) add(a cache.Argument) {
	for i := 0; i == 0 || a.Multiple && i < b.repeats; i++ {
		if a.Multiple && b.series != nil {
			b.series.moveTo(b.Generator, i)
		}
		if a.Token != "" && (i == 0 || a.MultipleToken) {
			b.words = append(b.words, a.Token)
		}
		switch a.Type {
		case "pure-token":
		case "oneof":
			b.add(b.pick(a.Args...))
		case "block":
			b.addAll(a.Args)
		case "key":
			b.words = append(b.words, b.key(b.row))
		default:
			b.words = append(b.words, b.value(a))
		}
	}
}

func itoa[N int | int64](n N) string { return strconv.FormatInt(int64(n), 10) }
