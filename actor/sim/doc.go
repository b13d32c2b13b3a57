// Package sim runs the actors of package actor, unchanged, in virtual time and on one goroutine. A seed determines
// which of the waiting messages is delivered next. The same seed gives the same run.
//
// There are only a few types.
//
//	World  the simulation: nodes, lanes, timers and the clock; Step runs one event
//	Node   a simulated process: System() for its actors, Crash, Restart
//	Event  one step, for timelines
//	Panic  the panic of an actor
//
// # Use
//
//	w := sim.New(seed)
//	n := w.Node("n1")
//	ref := actor.Spawn(n.System(), "counter", 128, &counter{})
//	w.Schedule("client", func() {          // takes the place of a client's goroutine
//		join.Add(1)
//		ref.Post(&e)                   // queues the message, and never runs it here
//		join.OnZero(func() { w.Schedule("client", next) })
//	})
//	w.RunFor(time.Minute)                  // virtual time
//	n.Crash()
//	n.Restart()                            // then spawn the actors again
//	w.TraceHash()
//
// # Steps
//
// There are these kinds of steps:
//
//	lane               a function given to Schedule
//	post, tell, timer  a message in a turn of its actor
//	hold               a Hold takes one more token, and runs its function with the last one
//	fire               a timer fires; the delivery of its message is another step
//
// The world draws each step from the oldest events of all queues, with equal probability. Each lane has a queue, and so
// has each timer that is due and each pair of sender and receiver. So the messages from one sender to one actor keep
// their order, and no others do. Senders are lanes, actors and the test itself. The real runtime keeps more order: a
// message that is a consequence of an earlier message to the same actor arrives after it. Actors that work in the
// simulation do not depend on this.
//
// A step takes no virtual time, unless it calls World.Spend. Then its actor does nothing else for that time, and the
// messages that the step sends afterwards are delayed. A test can pause a node (Node.Pause, Node.Suspend), make its timers inaccurate
// (Node.Timers) and delay the messages from one actor to another (Node.Delay). When nothing else can happen, the clock
// moves to the next timer.
//
// A step runs without interruption, unless it calls something that calls World.Yield, such as a simulated disk, or
// the test has set Node.Interrupt.
//
// Post, TellHere, Hold.Start and Join.Wait must not be called inside a turn. The real runtime does not notice such a call, but
// here it panics. Between steps the test may call Join.Wait if the Join is bound to the System of a node. Wait then
// runs the world until the work is complete, and panics if no event is left. A lane must use OnZero, and continue with
// Schedule. A Join that is not bound does not know about the simulation, so its Wait would block the only goroutine for
// ever.
//
// # Crash
//
// Crash ends a node like kill -9. It deletes the waiting messages, the timers and the lanes of the node, and Tell to
// its actors returns false. Restart returns a new System without actors. Disks and networks are not part of this
// package. A test provides them as actors or functions, in lanes and timers of the world, which survive a crash.
//
// # Limits
//
// The simulation does not cover the order of memory accesses. The race detector does.
//
// # Design
//
// The world chooses among queues instead of messages, so a step takes constant time and messages need no priorities. It
// runs 5 million steps a second. There is a queue for each sender instead of one for each mailbox, which reveals code
// that depends on the order in which different senders happened to send. testing/synctest has virtual time too, but it
// uses the runtime's order and has neither seeds nor crashes.
package sim
