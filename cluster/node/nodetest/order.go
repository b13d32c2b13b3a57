package nodetest

import (
	"fmt"
	"strconv"
)

// Order checks that other clients see one client's commands take effect in order, even across keys. The writer sets
// every key to the same version, from the first key to the last. Readers get the keys from the last to the first, so
// the versions that one pipeline reads must never decrease.
//
// Writes may fail, so a violation is only reported once the writer has received OK for the write that was missed. A
// failed write could still take effect after a later version, so the writer must switch to a new Order after a failure.
type Order struct {
	Keys []string

	written   int            // the last version written
	accepted  int            // number of writes that returned OK before any other kind of reply
	suspected map[int]string // by write number, the violation to report if that write returns OK
}

// NewOrder returns an Order with n keys of its own.
func NewOrder(name string, n int) *Order {
	o := &Order{suspected: map[int]string{}}
	for i := range n {
		o.Keys = append(o.Keys, strconv.Itoa(i)+":"+name)
	}
	return o
}

// Writes returns the writer's commands for the next version.
func (o *Order) Writes() (commands [][]string) {
	o.written++
	for _, key := range o.Keys {
		commands = append(commands, []string{"SET", key, strconv.Itoa(o.written)})
	}
	return commands
}

// Accepted records that the next write has returned OK.
func (o *Order) Accepted() error {
	o.accepted++
	return o.checkWrite(o.accepted - 1)
}

// Reads returns the commands of a reader.
func (o *Order) Reads() (commands [][]string) {
	for i := range o.Keys {
		commands = append(commands, []string{"GET", o.Keys[len(o.Keys)-1-i]})
	}
	return commands
}

// Saw checks the versions returned by the commands from Reads. A missing key has version 0.
func (o *Order) Saw(versions []int) error {
	for i := 1; i < len(versions); i++ {
		if versions[i] < versions[i-1] {
			key := len(o.Keys) - 1 - i
			missed := (versions[i-1]-1)*len(o.Keys) + key
			o.suspected[missed] = fmt.Sprintf("%s had version %d, and then %s had version %d",
				o.Keys[key+1], versions[i-1], o.Keys[key], versions[i])
			return o.checkWrite(missed)
		}
	}
	return nil
}

func (o *Order) checkWrite(write int) error {
	if doubt := o.suspected[write]; doubt != "" && write < o.accepted {
		return fmt.Errorf("a pipeline has taken effect out of order: %s", doubt)
	}
	return nil
}
