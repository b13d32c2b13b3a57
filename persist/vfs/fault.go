package vfs

import (
	"errors"
	"math/rand/v2"
)

// Kind is a kind of fault in one operation of a Sim.
type Kind uint8

const (
	Crash     Kind = iota + 1 // the power fails during the operation; see Sim.PowerCut
	IOError                   // it fails with ErrIO; a write may happen in part, and a sync may lose changes: see Sim
	NoSpace                   // an operation that needs space fails with ErrNoSpace; a write may happen in part
	Rot                       // a bit of the bytes to read flips, and remains so
	Misdirect                 // a read or write uses another sector of the file, and reports success
	kinds
)

// Point is a fault in operation number Op of a Sim, counted from 1. Sim.Ops returns the number of operations of a run,
// so that a test can let each of them fail in turn. A fault that the operation cannot have is ignored.
type Point struct {
	Op   int
	Kind Kind
}

// Faults are the faults of a Sim. The zero value is a disk that works.
type Faults struct {
	Points   []Point
	PerMille [kinds]int // probability of each kind, in each operation that can have it

	Capacity int64 // size of the disk in bytes; 0 means no limit

	// Further effects of a power cut. Without them a page is in one of its states since the last sync.
	Tears   []int // sectors of a page, 1 to 7, before which a write may tear; nil means none
	Garbage bool  // the sector at a tear may have neither old nor new bytes
	Stale   bool  // bytes added to a file may have earlier content of the disk

	Clean bool // a power cut or a failed sync loses all pending writes of a file, and tears none
}

// AllTears is a value for Faults.Tears: a write may tear at each sector.
var AllTears = []int{1, 2, 3, 4, 5, 6, 7}

// ErrPowerOff is the error of every operation after a crash, until Sim.PowerCut.
var ErrPowerOff = errors.New("power is off")

// Pick makes a choice. It returns a number in [0, n), where 0 is the choice that does the least harm.
type Pick func(n int) int

// Seeded returns a Pick that chooses at random, from a seed.
func Seeded(seed uint64) Pick {
	return rand.New(rand.NewPCG(seed, 0xd15c)).IntN
}

// Mildest always returns 0: all changes survive.
func Mildest(int) int { return 0 }

// Each calls run once for every sequence of choices that it can make, the mildest first, and stops after limit calls.
// It returns the number of calls. run must depend only on its choices.
func Each(limit int, run func(Pick)) int {
	var tape, sizes []int
	for runs := 1; ; runs++ {
		at := 0
		run(func(n int) int {
			if at == len(tape) {
				tape, sizes = append(tape, 0), append(sizes, n)
			}
			at++
			return tape[at-1]
		})
		tape, sizes = tape[:at], sizes[:at]
		for at > 0 && tape[at-1]+1 == sizes[at-1] {
			at--
		}
		if at == 0 || runs == limit {
			return runs
		}
		tape, sizes = tape[:at], sizes[:at]
		tape[at-1]++
	}
}

// meets has the kinds of faults that each operation can have.
var meets = map[string][]Kind{
	"create":   {Crash, IOError, NoSpace},
	"read":     {Crash, IOError, Rot, Misdirect},
	"write":    {Crash, IOError, NoSpace, Misdirect},
	"allocate": {Crash, IOError, NoSpace},
	"truncate": {Crash, IOError},
	"sync":     {Crash, IOError},
	"rename":   {Crash, IOError},
	"remove":   {Crash, IOError},
	"mkdir":    {Crash, IOError, NoSpace},
	"syncdir":  {Crash, IOError},
}

// draw returns the fault of operation number n, or 0 if it has none.
func (f *Faults) draw(n int, op string, pick Pick) Kind {
	for _, kind := range meets[op] {
		for _, p := range f.Points {
			if p.Op == n && p.Kind == kind {
				return kind
			}
		}
		if r := f.PerMille[kind]; r > 0 && pick(1000) >= 1000-r {
			return kind
		}
	}
	return 0
}
