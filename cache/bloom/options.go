package bloom

import (
	"errors"
	"strconv"

	"duva/cache/module"
	"duva/resp"
)

// options holds the arguments of a command that may create a filter.
type options struct {
	rate       float64
	capacity   int64
	expansion  int64
	nonScaling bool
	noCreate   bool
	items      [][]byte
}

const defaultExpansion = 2

// defaultsOf returns the default options for a call, which follow from the server's settings.
func defaultsOf(c *module.Call) options {
	return options{rate: min(c.Settings.Bloom.Rate, maxRate), capacity: c.Settings.Bloom.Capacity, expansion: defaultExpansion}
}

// RedisBloom's limits. A higher rate is silently lowered to maxRate.
const (
	maxRate      = 0.25
	maxCapacity  = 1 << 30
	maxExpansion = 32768
)

var (
	errSyntax         = errors.New("syntax error")
	errNoItems        = errors.New("wrong number of arguments for 'bf.insert' command")
	errNoExpansion    = errors.New("no expansion")
	errCannotExpand   = errors.New("nonscaling filters cannot expand")
	errRate           = errors.New("bad error rate")
	errRateRange      = errors.New("error rate must be in the range (0.000000, 1.000000)")
	errCapacity       = errors.New("bad capacity")
	errCapacityRange  = errors.New("capacity must be in the range [1, 1073741824]")
	errExpansion      = errors.New("bad expansion")
	errExpansionRange = errors.New("expansion must be in the range [0, 32768]")
)

// parseReserve reads the arguments of BF.RESERVE.
func parseReserve(args [][]byte) (o options, err error) {
	o.expansion = defaultExpansion
	if err = o.setRate(args[2]); err == nil {
		err = o.setCapacity(args[3])
	}
	expands := false
	for rest := args[4:]; len(rest) > 0 && err == nil; rest = rest[1:] {
		switch {
		case module.Is(rest[0], "nonscaling"):
			o.nonScaling = true
		case !module.Is(rest[0], "expansion"):
			err = errSyntax
		case len(rest) == 1:
			err = errNoExpansion
		default:
			rest = rest[1:]
			err = o.setExpansion(rest[0])
			expands = o.expansion > 0
		}
	}
	if err == nil && expands && o.nonScaling {
		err = errCannotExpand
	}
	return o, err
}

// parseInsert reads the arguments of BF.INSERT. Clients tend to send all of their options, so NOCREATE and NONSCALING
// override conflicting ones without an error.
func parseInsert(c *module.Call) (o options, err error) {
	o = defaultsOf(c)
	for rest := c.Args[2:]; len(rest) > 1; rest = rest[1:] {
		switch word := rest[0]; {
		case module.Is(word, "items"):
			o.items = rest[1:]
			return o, nil
		case module.Is(word, "nocreate"):
			o.noCreate = true
		case module.Is(word, "nonscaling"):
			o.nonScaling = true
		case module.Is(word, "error"):
			rest, err = rest[1:], o.setRate(rest[1])
		case module.Is(word, "capacity"):
			rest, err = rest[1:], o.setCapacity(rest[1])
		case module.Is(word, "expansion"):
			rest, err = rest[1:], o.setExpansion(rest[1])
		default:
			err = errSyntax
		}
		if err != nil {
			return o, err
		}
	}
	return o, errNoItems
}

// parseAdd reads the arguments of BF.ADD and BF.MADD.
func parseAdd(c *module.Call) options {
	o := defaultsOf(c)
	o.items = c.Args[2:]
	return o
}

func (o *options) setRate(arg []byte) error {
	rate, err := strconv.ParseFloat(string(arg), 64)
	switch {
	case err != nil:
		return errRate
	case !(rate/2 > 0 && rate < 1):
		return errRateRange
	}
	o.rate = min(rate, maxRate)
	return nil
}

func (o *options) setCapacity(arg []byte) error {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return errCapacity
	case n < 1 || n > maxCapacity:
		return errCapacityRange
	}
	o.capacity = n
	return nil
}

func (o *options) setExpansion(arg []byte) error {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return errExpansion
	case n < 0 || n > maxExpansion:
		return errExpansionRange
	}
	o.expansion = n
	return nil
}

// plan returns the header and the first layer of a new filter.
func (o *options) plan() (header, layer, error) {
	h, rate := header{optionUnrounded | optionHash64, uint32(o.expansion)}, o.rate/2
	if o.nonScaling || o.expansion == 0 {
		h.options, rate = h.options|optionNonScaling, o.rate
	}
	l, ok := newLayer(uint64(o.capacity), rate, 0)
	if l.at = headerBytes; !ok || l.end() > module.MaxBytes {
		return h, layer{}, errTooLarge
	}
	return h, l, nil
}
