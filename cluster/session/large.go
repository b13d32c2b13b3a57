package session

import (
	"math"

	"duva/cache"
	"duva/resp"
)

// argumentFraming is more than the bytes that the protocol adds to an argument, or to a command.
const argumentFraming = 16

// Sized calls f for each command that has run since the last call, if the command has at least leastRequest bytes, or its reply at least
// leastReply. f gets both sizes, but one that is below its limit may be 0. Call Sized before each Emit.
func (r *Round) Sized(leastRequest, leastReply int64, f func(c *cache.Call, request, reply int64)) {
	for ; r.sized < len(r.calls); r.sized++ {
		c, src := &r.calls[r.sized], &r.mine
		if c.by != own {
			b := &r.batches[c.by]
			if b.First == &c.Call {
				return
			}
			src = &b.Reply
		}
		if c.refused || c.Cmd == nil || c.Args == nil || c.Cmd.Flags&cache.SkipSlowlog != 0 {
			continue
		}
		var request, reply int64
		switch {
		case c.Remainder != nil && !c.silent:
			if c.replied == 0 {
				c.addReplied(src.Span(c.From, c.To))
			}
			if !c.Remainder.Done() {
				return
			}
			reply = int64(c.replied) + int64(c.Remainder.Part.Len())
		case int64(src.Len()) >= leastReply:
			reply = int64(src.Span(c.From, c.To))
		}
		most := argumentFraming * (1 + len(c.Args))
		for _, arg := range c.Args {
			most += len(arg)
		}
		if int64(most) >= leastRequest {
			request = int64(resp.CommandLen(c.Args))
		}
		if request >= leastRequest || reply >= leastReply {
			f(&c.Call, request, reply)
		}
	}
}

func (c *call) addReplied(n int) { c.replied = uint32(min(int64(c.replied)+int64(n), math.MaxUint32)) }
