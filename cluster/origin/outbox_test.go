package origin

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// outboxTest is an outbox whose changes are described by texts: the keys that a change writes, and in brackets those that it only
// reads.
type outboxTest struct {
	*Outbox
	names map[*Change]string
}

func newOutboxTest(most int) *outboxTest {
	return &outboxTest{NewOutbox(most, 1), map[*Change]string{}}
}

func (o *outboxTest) add(changes ...string) {
	for _, text := range changes {
		c := &Change{Until: int64(len(o.names))}
		for key := range strings.FieldsSeq(text) {
			name := strings.Trim(key, "()")
			c.Keys = append(c.Keys, name)
			if name == key {
				c.Writes = append(c.Writes, Effect{Write: Write{Key: Key{Name: []byte(name)}}})
			}
		}
		o.names[c] = text
		o.Add(c)
	}
}

// next returns the keys of the next store, and the numbers of its writes.
func (o *outboxTest) next() (keys string, numbers [2]uint64) {
	from, to, writes, _ := o.Next(0)
	var all []string
	for _, w := range writes {
		all = append(all, string(w.Name))
	}
	return strings.Join(all, " "), [2]uint64{from, to}
}

func (o *outboxTest) list(changes []*Change) (all []string) {
	for _, c := range changes {
		all = append(all, []string{"", "+", "refused ", "again ", "unsent "}[c.Result]+o.names[c])
	}
	return all
}

func (o *outboxTest) end(refused int, err error) []string { return o.list(o.End(refused, err)) }

func TestOutboxSendsChangesInOrder(t *testing.T) {
	o := newOutboxTest(3)
	o.add("a")
	keys, numbers := o.next()
	assert.Equal(t, "a", keys)
	assert.Equal(t, [2]uint64{0, 1}, numbers)
	o.add("b", "(a) (b)", "a c", "(c)", "d")
	keys, _ = o.next()
	assert.Empty(t, keys, "there is one store at a time")
	assert.True(t, o.Has([]byte("a")))
	assert.Equal(t, []string{"+a"}, o.end(-1, nil))

	keys, numbers = o.next()
	assert.Equal(t, "b a c", keys)
	assert.Equal(t, [2]uint64{1, 4}, numbers)
	assert.Nil(t, o.end(-1, errors.New("no answer")))
	o.Again()
	o.add("e")
	keys, again := o.next()
	assert.Equal(t, "b a c", keys, "the origin may have these already")
	assert.Equal(t, numbers, again)
	assert.Equal(t, []string{"+b", "+(a) (b)", "+a c", "+(c)"}, o.end(-1, nil))
	assert.False(t, o.Has([]byte("a")))

	keys, _ = o.next()
	assert.Equal(t, "d e", keys)
	assert.Nil(t, o.end(-1, Elsewhere{Last: 10}))
	keys, numbers = o.next()
	assert.Equal(t, "d e", keys)
	assert.Equal(t, [2]uint64{10, 12}, numbers)
	assert.Len(t, o.end(-1, nil), 2)
	assert.Zero(t, o.bytes)
	assert.Empty(t, o.keys)
}

func TestARefusedChangeWithdrawsThoseOfItsKeys(t *testing.T) {
	o := newOutboxTest(100)
	o.add("a", "b", "b c", "d", "c e", "(e)", "f")
	_, before := o.next()
	assert.Equal(t, []string{"again b", "refused b c", "again c e", "again (e)"}, o.end(2, Refused{"x"}))
	keys, numbers := o.next()
	assert.Equal(t, "a d f", keys)
	assert.Equal(t, before[0], numbers[0])
	assert.Greater(t, numbers[1], before[1], "other writes need other numbers, in case the old store arrives late")

	assert.Nil(t, o.end(-1, Refused{"nobody knows which"}))
	o.add("g")
	keys, _ = o.next()
	assert.Equal(t, "a", keys)
	assert.Equal(t, []string{"+a"}, o.end(-1, nil))
	keys, _ = o.next()
	assert.Equal(t, "d", keys)
	assert.Equal(t, []string{"refused d"}, o.end(-1, Refused{"x"}))
	keys, _ = o.next()
	assert.Equal(t, "f", keys)
	assert.Equal(t, []string{"+f"}, o.end(-1, nil))
	keys, _ = o.next()
	assert.Equal(t, "g", keys)
}

func TestChangesFailWhileTheOriginIsDown(t *testing.T) {
	o := newOutboxTest(2)
	o.add("a", "b")
	o.next()
	assert.Equal(t, []string{"unsent a", "unsent b"}, o.list(o.Unreachable("down")))
	o.add("a", "b", "c", "c b", "d")
	o.next()
	o.end(-1, errors.New("no answer"))
	o.Again()
	o.next()
	assert.Equal(t, []string{"unsent d"}, o.list(o.Unreachable("down")), "the origin may have a and b, and c depends on them")
	assert.True(t, o.Waits())
	assert.False(t, o.Stuck())
	assert.Equal(t, []string{"a", "b"}, o.list(o.Expire(3)))
	assert.Empty(t, o.Expire(3))
	assert.True(t, o.Stuck())
}

func TestAConflictAfterAnUnansweredStoreHasAnUnknownResult(t *testing.T) { // origin:O5
	for attempts, want := range []Result{Conflict, Lost} {
		o, c := NewOutbox(1, 1), &Change{Keys: []string{"a"}, Writes: make([]Effect, 1)}
		o.Add(c)
		for range attempts {
			o.Next(0)
			o.End(-1, ErrClosed)
			o.Again()
		}
		o.Next(0)
		o.End(0, ErrConflict)
		assert.Equal(t, want, c.Result)
	}
}
