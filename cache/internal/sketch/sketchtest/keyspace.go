package sketchtest

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/resp"
)

// Command is the function of a command.
type Command func(*module.Call)

// Keyspace holds values of one type.
type Keyspace struct {
	module.Keyspace // nil: the types need no other methods

	Values   map[string][]byte
	Settings module.Settings
	Piece    int // the length of the pieces of a value, or 0 to keep it whole
	Budget   int // the most memory that a call may claim

	// These describe the last call.
	Sliced bool // it ran in time slices
	Burst  int  // the most work that it did without letting other calls run
	Kept   int  // the memory that it claimed for its keys

	t         testing.TB
	typ       *module.Type
	args      []string
	seed      uint64
	claimed   int
	work      int
	written   bool
	scratch   []byte
	workspace module.Workspace
}

// New returns an empty keyspace.
func New(t testing.TB, typ *module.Type) *Keyspace {
	return &Keyspace{
		Values: map[string][]byte{}, Settings: *module.DefaultSettings(), Budget: 1 << 30, t: t, typ: typ,
	}
}

// Words splits the text of its operands, as fmt.Sprintln formats them, at spaces.
func Words(operands ...any) []string { return strings.Fields(fmt.Sprintln(operands...)) }

// Do runs a command and returns its RESP2 reply. args starts with the first key. Any further keys follow their number,
// as in CMS.MERGE. Do fails the test if the command replies with an error but changes a value.
func (k *Keyspace) Do(run Command, args ...string) resp.Value {
	k.t.Helper()
	before := maps.Clone(k.Values)
	for key, value := range before {
		before[key] = bytes.Clone(value)
	}
	c := k.call(args)
	if run(c); k.Sliced {
		require.Zero(k.t, c.Reply.Len(), "a command replied before it was rerun")
		run(c)
	}
	if k.claimed > k.Budget {
		c.Reply.Reset()
		c.Reply.Error("OOM")
	}
	reply, n, err := resp.Decode(c.Reply.Bytes())
	if err != nil || n != c.Reply.Len() || reply.Err() != "" && !maps.EqualFunc(before, k.Values, bytes.Equal) {
		k.t.Fatalf("%.100q has an invalid reply, or failed and changed a value: %.100q", args, c.Reply.Bytes())
	}
	return reply
}

// Read is like Do, but fails the test if the command writes.
func (k *Keyspace) Read(run Command, args ...string) resp.Value {
	k.t.Helper()
	reply := k.Do(run, args...)
	if k.written {
		k.t.Fatalf("the read of %.100q wrote to a value", args)
	}
	return reply
}

// Growth returns the result of a command's growth function.
func (k *Keyspace) Growth(estimate func(*module.Call) int, args ...string) int {
	return estimate(k.call(args))
}

// Reload saves a key as RDB fields, and loads them into another key.
func (k *Keyspace) Reload(from, to string) {
	k.t.Helper()
	value, err := k.typ.Restore([]byte{0}, k.typ.Dump(k.Values[from]), nil)
	require.NoError(k.t, err)
	k.Values[to] = value[1:]
}

func (k *Keyspace) call(args []string) *module.Call {
	k.args, k.seed = args, k.seed+1
	k.Sliced, k.Burst, k.Kept, k.claimed, k.work, k.written = false, 0, 0, 0, 0, false
	request := module.Request{Args: [][]byte{nil}, Reply: &resp.Reply{Proto: 2}, Seed: k.seed, Settings: &k.Settings}
	for _, arg := range args {
		request.Args = append(request.Args, []byte(arg))
	}
	return &module.Call{Request: request, Keyspace: k}
}

// Find implements module.Keyspace.
func (k *Keyspace) Find(key int, _ *module.Type) (module.Value, bool) {
	if key > 0 {
		key++
	}
	return &value{k: k, key: k.args[key]}, true
}

// Pause implements module.Keyspace.
func (k *Keyspace) Pause(work int) {
	const slice = 1000
	k.work += work
	k.Burst = max(k.Burst, k.work)
	if k.Sliced && !k.written && k.work >= slice {
		k.work = 0
		for key, old := range k.Values {
			k.Values[key] = bytes.Clone(old)
			clear(old)
		}
	}
}

// TakesLong implements module.Keyspace.
func (k *Keyspace) TakesLong() bool {
	if k.Sliced || k.written {
		return false
	}
	k.Sliced = true
	return true
}

// Takes implements module.Keyspace.
func (k *Keyspace) Takes(working, kept int) bool {
	k.claimed, k.Kept = k.claimed+working+kept, k.Kept+kept
	return k.claimed <= k.Budget
}

// Workspace implements module.Keyspace.
func (k *Keyspace) Workspace(t *module.Type) module.Workspace {
	if k.workspace == nil {
		k.workspace = t.NewWorkspace()
	}
	return k.workspace
}

// Scratch implements module.Keyspace.
func (k *Keyspace) Scratch() *[]byte {
	k.scratch = k.scratch[:0]
	return &k.scratch
}

type value struct {
	module.Value
	k   *Keyspace
	key string
}

func (v *value) Exists() bool  { return v.Len() > 0 }
func (v *value) Len() int      { return len(v.k.Values[v.key]) }
func (v *value) Bytes() []byte { return bytes.Clone(v.k.Values[v.key]) }

func (v *value) At(offset int) []byte {
	b := v.k.Values[v.key]
	if piece := v.k.Piece; piece > 0 {
		b = b[:min(len(b), offset-offset%piece+piece)]
	}
	_ = b[offset]
	return slices.Clip(b[offset:])
}

func (v *value) Edit(offset int) []byte {
	v.k.written = true
	return v.At(offset)
}

func (v *value) Set(b []byte) {
	old := v.k.Values[v.key]
	v.k.Values[v.key], v.k.written = bytes.Clone(b), true
	clear(old)
}

func (v *value) Extend(length int) {
	if v.k.written = true; length > v.Len() {
		v.Set(append(v.Bytes(), make([]byte, length-v.Len())...))
	}
}
