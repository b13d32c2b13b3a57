package nodetest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/resp"
)

// Private is the script of a client that shares its keys with nobody. It sends random commands on a few keys, and a
// Model knows each reply to the byte.
//
// The client owns some databases, and in database 0 all keys with its prefix.
type Private struct {
	w     *World
	Model *Model
	own   []int // the databases that only this client uses
	solo  bool  // there is no other client, so it may use commands that affect the whole node
	long  bool  // deadlines are in the past or after the end of the run

	clustered bool // see NewClustered

	keys     []string
	db       int          // the database that its commands have selected so far
	scanning map[int]bool // databases in which a SCAN has no reply yet
	burst    int          // number of keys still to create that all expire at burstAt
	burstAt  int64        // milliseconds since the epoch
	multi    int          // number of commands still to send before EXEC, plus 1; 0: no transaction
}

// NewPrivate creates the script of a client that owns the given databases. Without any, it is alone on the node and
// owns all of them.
func NewPrivate(w *World, name string, own ...int) *Private {
	p := &Private{w: w, own: own, solo: len(own) == 0, scanning: map[int]bool{}}
	owned := map[int]bool{}
	for _, db := range own {
		owned[db] = true
	}
	p.Model = NewModel(name+":", w.Config.Databases, func(db int) bool { return p.solo || owned[db] })
	if p.solo {
		p.own = []int{1, 2}
	}
	for i := range 2 + w.Rand.IntN(12) {
		key := name + ":" + string(rune('a'+i))
		switch {
		case i%5 == 3:
			key = name + ":{tag}" + strconv.Itoa(i)
		case i == 7:
			key += strings.Repeat("long", 50)
		}
		p.keys = append(p.keys, key)
	}
	return p
}

// NewClustered creates the script of a client of a cluster. All its keys have the same slot, and it sends no commands that
// concern the connection, the node or a database. With far, all deadlines are in the past or after the end of the run.
func NewClustered(w *World, name string, far bool) *Private {
	p := NewPrivate(w, "{"+name+"}", 0)
	p.own, p.clustered, p.long = nil, true, far
	return p
}

// Draw returns the next command.
func (p *Private) Draw() []string {
	switch {
	case p.multi == 1:
		p.multi = 0
		return []string{pick(p.w, "EXEC", "EXEC", "EXEC", "EXEC", "DISCARD")}
	case p.multi > 1:
		p.multi--
		return p.drawQueued()
	case !p.clustered && p.w.oneIn(25):
		p.multi = 1 + p.w.Rand.IntN(pick(p.w, 4, 20, 200))
		return []string{"MULTI"}
	}
	for {
		if args := p.draw(); !p.clustered || inCluster(args) {
			return args
		}
	}
}

// inCluster reports whether a command is one of those that NewClustered describes.
func inCluster(args []string) bool {
	switch args[0] {
	case "MOVE", "KEYS", "SCAN", "DBSIZE", "RANDOMKEY", "FLUSHDB", "FLUSHALL", "SWAPDB", "SELECT", "HELLO", "CLIENT", "CONFIG", "TIME", "PING", "ECHO":
		return false
	case "COPY":
		return !slices.Contains(args, "DB")
	}
	return true
}

// Connected implements Script.
func (p *Private) Connected(id int64) {
	p.Model.Connected(id)
	p.db, p.multi = 0, 0
	clear(p.scanning)
}

// Next implements Script.
func (p *Private) Next() Command {
	args, db := p.Draw(), p.db
	return Command{Args: args, Judge: func(r Reply) error {
		if args[0] == "SCAN" {
			p.scanning[db] = false
		}
		return p.Model.Judge(args, r)
	}}
}

func (p *Private) key() string { return p.keys[p.w.Rand.IntN(len(p.keys))] }

// some returns a command with n random keys.
func (p *Private) some(name string, n int) []string {
	args := []string{name}
	for range n {
		args = append(args, p.key())
	}
	return args
}

// pairs returns a command with n random keys and values.
func (p *Private) pairs(name string, n int) []string {
	args := []string{name}
	for range n {
		args = append(args, p.key(), p.value())
	}
	return args
}

// value returns a random value: often a number, mostly short.
func (p *Private) value() string {
	r, text := p.w.Rand, p.text
	switch r.IntN(24) {
	case 0, 1, 2, 3, 4, 5:
		return strconv.Itoa(r.IntN(200) - 100)
	case 6:
		return pick(p.w, "", "9223372036854775807", "-9223372036854775808", "007", "1.5", "+1", "a\x00b\r\n")
	case 7, 8:
		return text(25 + r.IntN(20)) // the encoding changes at 41 bytes with the key
	case 9:
		return text(r.IntN(3000))
	}
	return text(1 + r.IntN(24))
}

// text returns n bytes that begin with a random mark, so that equal values are rare.
func (p *Private) text(n int) string {
	mark := fmt.Sprintf("%x.", p.w.Rand.Uint64())
	return strings.Repeat(mark, n/len(mark)+1)[:n]
}

// large returns a value of about the sizes at which the node begins to store, receive or send values in another way.
func (p *Private) large() string {
	return p.text(pick(p.w, 5_000, resp.BlobBytes-1, resp.BlobBytes, resp.OwnedBytes-1, resp.OwnedBytes, 64<<10, 70_000))
}

// span returns a random time to live in milliseconds.
func (p *Private) span() int64 {
	if p.long {
		return 10_000_000 + p.w.Rand.Int64N(10_000_000)
	}
	return pick[int64](p.w, 1, 10, 100, 1000, 5000) + p.w.Rand.Int64N(100)
}

func (p *Private) number(n int64) string { return strconv.FormatInt(n, 10) }

// deadline returns an option of SET and GETEX that sets a deadline, and its argument.
func (p *Private) deadline() (word, number string) {
	span, now := p.span(), p.w.Millis()
	switch p.w.Rand.IntN(8) {
	case 0:
		return "EX", p.number(1 + span/1000)
	case 1:
		return "EXAT", p.number(now/1000 + 1 + span/1000)
	case 2, 3:
		return "PXAT", p.number(now + span)
	case 4:
		return "PX", pick(p.w, "0", "-5", "soon", p.number(span))
	case 5:
		if p.long { // the time of a leader with a wrong clock is half a second off
			now -= span
		}
		return "PXAT", p.number(now - 1) // in the past
	}
	return "PX", p.number(span)
}

// draw returns a random command.
func (p *Private) draw() []string {
	if p.burst > 0 {
		p.burst--
		return []string{"SET", p.Model.Prefix + "fill" + strconv.Itoa(p.burst), "z", "PXAT", p.number(p.burstAt)}
	}
	switch n := p.w.Rand.IntN(100); {
	case n < 15:
		return p.drawSet()
	case n < 20:
		return p.drawLarge()
	case n < 26:
		return p.drawConditional()
	case n < 35:
		return []string{"GET", p.key()}
	case n < 45:
		return p.drawString()
	case n < 58:
		return p.drawSeveral()
	case n < 66:
		return p.drawMove()
	case n < 80:
		return p.drawDeadline()
	case n < 86:
		return p.drawFill()
	case n < 94:
		return p.drawWhole()
	}
	return p.drawOther()
}
