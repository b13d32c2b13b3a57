package turn

import "fmt"

// Event is something that has happened to a client.
type Event uint8

const (
	// These events may occur at any time.

	Readable Event = iota // there may be input
	HungUp                // the other end has closed the connection or its sending side; there may be input before the end
	Called                // the node has a message for the client, or the connection must be closed

	// These events are the results of an action.

	Next     // Later: the other clients have been served
	Input    // Read: some bytes, and the socket had no more
	Filled   // Read: some bytes; the socket may have more
	Empty    // Read: nothing
	Ended    // any action: the connection cannot be used any more
	Waits    // Run, Tell: an actor has yet to complete the commands, or the output leaves with that of others
	Done     // after Waits: the commands are complete
	Answered // Run, Tell: everything is done and written
	Special  // Run, Tell: the client needs a goroutine of its own
	Deferred // Read: the client is blocked or delayed, so its input stays in the socket until the next Tell
	Resumed  // Tell: the client is no longer blocked, and has further commands
)

// Action is the next step of the loop for a client.
type Action uint8

const (
	None  Action = iota // wait for the result of the present action
	Rest                // free the client's buffers, and wait for Readable, HungUp or Called
	Read                // read from the socket, once
	Run                 // run the commands that have arrived, and write the replies; after Done, continue with them
	Tell                // write the messages of the node, or close the connection if the node wants that
	Later               // serve other clients, and then report Next
	Leave               // pass the client on to a goroutine
	Close               // close the connection
)

// Client is the state of a client in a loop. The zero value waits for the first event.
type Client struct {
	doing  Action // None: the client rests
	unread bool   // there may be input
	hungUp bool   // the other end has closed: reads return input until one returns the end
	called bool   // the node has a message for the client, or the connection must be closed
	told   bool   // there was a Tell since the last Read
	parked bool   // there may be input, which the client cannot take before the next Tell
}

// Gone reports whether the client has left the loop. All its events are ignored then.
func (c *Client) Gone() bool { return c.doing == Leave || c.doing == Close }

// Rests reports whether the client waits for an event, so that Readable and HungUp lead to Read at once.
func (c *Client) Rests() bool { return c.doing == None }

// Step returns the action that follows from an event.
func (c *Client) Step(e Event) Action {
	if c.Gone() {
		return None
	}
	switch e {
	case Readable, HungUp, Called:
		c.unread = c.unread || e != Called
		c.hungUp = c.hungUp || e == HungUp
		c.called = c.called || e == Called
		if c.doing != None {
			return None
		}
		return c.next()
	}
	if !follows(e, c.doing) {
		panic(fmt.Sprintf("turn: event %d during action %d", e, c.doing))
	}
	switch e {
	case Input, Filled:
		c.unread = e == Filled || c.hungUp
		c.doing = Run
	case Waits:
		return None
	case Done:
	case Empty:
		c.unread = false
		return c.next()
	case Deferred:
		c.unread, c.parked = false, true
		return c.next()
	case Resumed:
		c.doing = Run
	case Next:
		return c.next()
	case Answered:
		if c.unread || c.called { // other clients first
			c.doing = Later
			break
		}
		return c.next()
	case Special:
		c.doing = Leave
	case Ended:
		c.doing = Close
	}
	return c.doing
}

// next chooses the next action when the last one is complete.
func (c *Client) next() Action {
	switch {
	case c.called && !(c.unread && c.told): // a stream of messages must not keep a subscriber from unsubscribing
		c.called, c.told, c.doing = false, true, Tell
		c.unread, c.parked = c.unread || c.parked, false
	case c.unread:
		c.told, c.doing = false, Read
	default:
		c.doing = None
		return Rest
	}
	return c.doing
}

// follows reports whether an event can be the result of an action.
func follows(e Event, a Action) bool {
	switch e {
	case Next:
		return a == Later
	case Input, Filled, Empty, Deferred:
		return a == Read
	case Resumed:
		return a == Tell
	case Done:
		return a == Run
	case Waits, Answered, Special:
		return a == Run || a == Tell
	case Ended:
		return a == Read || a == Run || a == Tell
	}
	return false
}
