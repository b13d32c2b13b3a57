package cache

import (
	"errors"
	"math"

	"duva/persist/rdb"
	"duva/resp"
)

// DUMP and RESTORE: values in Redis's serialized format.

const (
	errBusyKey   = "BUSYKEY Target key name already exists."
	errTTL       = "ERR Invalid TTL value, must be >= 0"
	errIdleTime  = "ERR Invalid IDLETIME value, must be >= 0"
	errFreq      = "ERR Invalid FREQ value, must be >= 0 and <= 255"
	errBadFormat = "ERR Bad data format"
)

// payloadMore is the maximum overhead of the payload of an uncompressed string, in bytes.
const payloadMore = 32

func runDump(s *Space, c *Call) {
	if !s.needsValue(c, &c.Keys[0], false) {
		return
	}
	it, found := s.lookupRead(c, &c.Keys[0])
	if !found {
		c.Reply.Null()
		return
	}
	if it.kind() == kindMap {
		s.dumpMap(c, &c.Keys[0], it)
		return
	}
	valkey := it.d.st.valkeyDumps && c.Marks&Scripted == 0 // the settings of replicas may differ
	if c.Job != nil && it.hasElements() || c.Marks&Scripted == 0 && it.isCompressedList() {
		s.dumpSlowly(c, it, valkey)
		return
	}
	enc := &it.d.st.payloads
	enc.Compress, enc.Valkey = true, valkey
	p := it.payloadAt(enc, c.Now)
	if enc.Valkey = false; len(p) < resp.BlobBytes {
		c.Reply.Bulk(p)
	} else {
		c.Reply.Owned(p)
	}
}

// dumpSlowly replies with the payload of a large container. It keeps the parts in several buffers: copying them to one would take
// too long.
func (s *Space) dumpSlowly(c *Call, it item, valkey bool) {
	const partBytes = 64 << 10
	var parts [][]byte
	length, compressed := 0, it.isCompressedList()
	enc, v := &rdb.Encoder{Compress: true, Valkey: valkey}, s.source(c, it) // other calls use the encoder of the store meanwhile
	last := containerPayload(it.kind(), &v, c.Now, enc, func(p []byte) []byte {
		if len(p) >= partBytes {
			length += len(p)
			if compressed && !c.machineHolds(length) {
				return nil
			}
			parts = append(parts, p)
			p = make([]byte, 0, partBytes+partBytes/4)
		}
		s.pause(c, 2*dumpedElements)
		return p
	})
	if last == nil {
		c.Reply.Error(errDecoded)
		return
	}
	c.Reply.Owned(append(parts, last)...)
}

// SetValkeyDumps makes DUMP write hashes with deadlines of fields in the form of Valkey, or in that of Redis.
func (s *Space) SetValkeyDumps(on bool) {
	for _, st := range s.stores {
		st.valkeyDumps = on
	}
}

// payload returns the value in the format of DUMP, with its expired fields.
func (it item) payload(enc *rdb.Encoder) []byte { return it.payloadAt(enc, 0) }

// payloadAt returns the value as DUMP does at the time now. A vector set keeps its exact encoding; see Export.
func (it item) payloadAt(enc *rdb.Encoder, now Millis) []byte {
	if it.kind() == kindMap && !it.needsGraph() {
		return it.mapPayload(enc)
	}
	if it.hasElements() {
		v := it.container()
		return containerPayload(it.kind(), &v, now, enc, func(p []byte) []byte { return p })
	}
	if it.kind() == kindModule {
		return enc.AppendModulePayload(nil, dumpModule(it.d.st.value(it.s)))
	}
	if n, ok := it.integer(); ok {
		return enc.AppendNumberPayload(nil, n)
	}
	v := it.d.st.value(it.s)
	return enc.AppendPayload(make([]byte, 0, len(v)+payloadMore), v)
}

// restoreOptions are the options of RESTORE.
type restoreOptions struct {
	replace, absolute bool
	idle, freq        int64 // -1: not given; at most one of them is
}

func parseRestoreOptions(c *Call) (o restoreOptions, ok bool) {
	o = restoreOptions{idle: -1, freq: -1}
	for args := c.Args[4:]; len(args) > 0; args = args[1:] {
		var n *int64
		most, outside := int64(math.MaxInt64), errIdleTime
		switch arg := args[0]; {
		case Is(arg, "replace"):
			o.replace = true
			continue
		case Is(arg, "absttl"):
			o.absolute = true
			continue
		case Is(arg, "idletime") && len(args) > 1 && o.freq < 0:
			n = &o.idle
		case Is(arg, "freq") && len(args) > 1 && o.idle < 0:
			n, most, outside = &o.freq, lfuMost, errFreq
		default:
			c.Reply.Error(ErrSyntax)
			return o, false
		}
		args = args[1:]
		if *n, ok = parseInteger(c, args[0]); !ok {
			return o, false
		}
		if *n < 0 || *n > most {
			c.Reply.Error(outside)
			return o, false
		}
	}
	return o, true
}

// runRestore checks its arguments in the order of Redis (cluster.c, restoreCommand). IDLETIME has no effect under
// an LFU or LHD policy, FREQ none under the others. If now plus the time to live overflows, the deadline is the latest
// possible time; in Redis the sum wraps around and the key expires at once.
func runRestore(s *Space, c *Call) {
	k := &c.Keys[0]
	o, ok := parseRestoreOptions(c)
	if !ok {
		return
	}
	if old, found := s.find(c, k); found && !o.replace {
		old.use(c)
		c.Reply.Error(errBusyKey)
		return
	}
	deadline, ok := parseInteger(c, c.Args[2])
	switch {
	case !ok:
		return
	case deadline < 0:
		c.Reply.Error(errTTL)
		return
	}
	if c.Below(4) && needsLevel4(c) {
		appendPayloadError(c, rdb.ErrPayload)
		return
	}
	if c.Below(4) && holdsModule(c.Args[3]) {
		_, err := rdb.ParsePayload(c.Args[3], maxStringBytes) // refuses it, as on level 3
		appendPayloadError(c, err)
		return
	}
	isMap := c.restoresMap(c.Args[3])
	if !holdsElements(c.Args[3]) && !holdsModule(c.Args[3]) && !isMap {
		s.ready(c)
	}
	v, err := s.parsePayloadOf(c, k, c.Args[3])
	if err == nil && !Kind(v.flags&metaKind).hasElements() {
		c.takes(0, len(v.b))
	} else if errors.Is(err, rdb.ErrTooLong) && c.longestUnpacked() < maxStringBytes {
		c.takes(0, c.longestUnpacked())
	}
	if !c.fits() {
		c.refuse()
		return
	}
	if err != nil {
		appendPayloadError(c, err)
		return
	}
	if holdsModule(c.Args[3]) && !isMap {
		s.ready(c)
	}
	if c.Below(4) && Kind(v.flags&metaKind) == KindStream {
		v.b = s.store(k).containers.withoutActiveTimes(v.b)
	}
	if deadline > 0 && !o.absolute { // a transaction has its time only now
		deadline = c.Now + min(deadline, math.MaxInt64-c.Now)
	}
	if deadline != 0 && deadline <= c.Now {
		if Kind(v.flags & metaKind).hasElements() {
			s.store(k).containers.discard(v.b)
		}
		s.delete(c, k)
		c.Reply.OK()
		return
	}
	replaced := s.occupant(c, c.DB, k)
	s.replacing(c, c.DB, k)
	s.put(c, c.DB, k, v, deadline)
	if it, found := s.find(c, k); found {
		it.restoreUse(c, o)
	}
	s.event(c, k, EventGeneric, "restore")
	s.overwrote(c, c.DB, k, replaced)
	c.Reply.OK()
}

// needsLevel4 reports whether earlier levels refuse the payload of a RESTORE: it has a recent type, or a client has sent it with a
// later version.
func needsLevel4(c *Call) bool {
	p := c.Args[3]
	return c.Marks&Loaded == 0 && rdb.PayloadVersion(p) > rdb.Version || holdsElements(p) && rdb.Type(p[0]).Recent()
}

// dialectsLevel is the level from which RESTORE accepts the payloads of Dragonfly, KeyDB and Redis 8.10.
const dialectsLevel = 7

// restoreLevel is the OptionLevel of RESTORE.
func restoreLevel(args [][]byte) (level int, option string) {
	if p := args[3]; len(p) > 0 && rdb.PayloadType(p) != rdb.Type(p[0]) {
		return dialectsLevel, "a value of Dragonfly or Redis 8.10"
	} else if holdsExact(p) {
		return mapsLevel, "a value in Duva's exact encoding"
	} else if holdsElements(p) && rdb.Type(p[0]).Recent() {
		return 4, "a value of Redis 7.4 or later"
	} else if holdsCBOR(p) {
		return 5, "a JSON document of Redis 8.8"
	} else if t := typeOfPayload(p); t != nil && t.level > 4 {
		return t.level, t.noun
	} else if holdsModule(p) {
		return 4, rdb.TypeModule.String()
	}
	return 0, ""
}

// parsePayload converts a payload of DUMP to the value of a key.
func (s *Space) parsePayload(k *Key, payload []byte) (value, error) {
	return s.parsePayloadOf(&Call{}, k, payload)
}

// parsePayloadOf is parsePayload at the level of a call.
func (s *Space) parsePayloadOf(c *Call, k *Key, payload []byte) (value, error) {
	st := s.store(k)
	if c.Below(dialectsLevel) && rdb.InDialect(payload, maxStringBytes) {
		return value{}, rdb.ErrOpcode
	}
	if err := c.payloadTooNew(payload); err != nil {
		return value{}, err
	}
	if holdsElements(payload) || c.restoresMap(payload) {
		return st.containers.parse(c, payload)
	}
	if c.Below(5) && holdsCBOR(payload) {
		return value{}, rdb.ErrPayload
	}
	if holdsModule(payload) {
		return st.containers.parseModule(c, payload)
	}
	b, err := rdb.ParsePayload(payload, c.longestUnpacked())
	return st.text(b), err
}

// longestUnpacked limits the compressed strings in the payload of a call, which RESTORE can claim only when they are in
// memory. It does not depend on the earlier commands, so it is the same while a transaction is prepared.
func (c *Call) longestUnpacked() int {
	if !c.bounded() {
		return maxStringBytes
	}
	return int(min(c.Bound.Bytes()+c.brings()+spareOf(c.Spare), maxStringBytes))
}

// holdsElements reports whether a payload has the type of a container other than a map.
func holdsElements(payload []byte) bool {
	if len(payload) == 0 {
		return false
	}
	shape := rdb.PayloadType(payload).Shape()
	return shape != rdb.NoContainer && shape != rdb.Map && shape != rdb.Pieces
}

// restoresMap reports whether a payload holds a value of kindMap, and the call's level allows that.
func (c *Call) restoresMap(payload []byte) bool { return !c.Below(mapsLevel) && holdsMap(payload) }

func holdsModule(payload []byte) bool {
	return len(payload) > 0 && rdb.PayloadType(payload) == rdb.TypeModule
}

// ParseString returns the string in a payload of DUMP. ok is false if the payload has another type or is damaged.
func ParseString(payload []byte) (value []byte, ok bool) {
	if len(payload) == 0 || rdb.Type(payload[0]) != rdb.TypeString {
		return nil, false
	}
	value, err := rdb.ParsePayload(payload, maxStringBytes)
	return value, err == nil
}

// appendPayloadError appends Redis's error. For a type that Duva does not support it adds the name of the type, and for the value of
// a module the reason.
func appendPayloadError(c *Call, err error) {
	var in *rdb.Error
	switch {
	case err == rdb.ErrPayload:
		c.Reply.Error("ERR " + err.Error())
	case (errors.Is(err, rdb.ErrType) || errors.Is(err, rdb.ErrModule)) && errors.As(err, &in):
		c.Reply.Error(errBadFormat + ": " + in.Err.Error())
	default:
		c.Reply.Error(errBadFormat)
	}
}

// restoreUse sets the access time or counter of a restored item.
func (it item) restoreUse(c *Call, o restoreOptions) {
	st := it.d.st
	switch {
	case st.lfu && o.freq >= 0:
		it.s.setClock(uint32(c.Now/60_000)&minuteMask<<8 | uint32(o.freq))
	case st.lfu:
		it.s.born(c.Now)
	case o.idle >= 0 && st.lhd == nil:
		it.s.setClock(coarseStamp(c.Now - 1000*min(o.idle, coarseSeconds-aheadMost)))
	}
}

// recentValues counts the values of a dict that a dump of rdb.Version cannot hold. The header of a file comes first, so the version has to be
// known before the values are read.
type recentValues struct {
	expiringHashes  int // in which a field has a deadline
	extendedStreams int // that have had state of XNACK or XADD IDMP; metaRaw marks them
}

// version returns the lowest version of a dump that holds the values.
func (n recentValues) version() int {
	switch {
	case n.extendedStreams > 0:
		return rdb.VersionExtended
	case n.expiringHashes > 0:
		return rdb.VersionExpiring
	}
	return rdb.Version
}

// count adds the value of an item to the recentValues of its dict if sign is 1, and removes it if sign is -1.
func (it item) count(sign int) {
	switch it.kind() {
	case KindStream:
		if it.s.meta&metaRaw != 0 {
			it.d.extendedStreams += sign
		}
	case kindExpiringHash:
		if first, _ := it.fieldDeadlines(); first != 0 {
			it.d.expiringHashes += sign
		}
	}
}

// adopt must be called after an item has received a container.
func (it item) adopt() {
	if it.kind() == kindMap {
		it.derive()
	} else if it.kind() >= KindStream {
		it.count(1)
		it.coverFields()
	}
}

// disown must be called before the container of an item is replaced or passes to another key. The item does not free the elements
// afterwards.
func (it item) disown() {
	if it.kind() >= KindStream {
		it.count(-1)
		it.s.meta &^= metaInt // see kindMap
	}
	it.s.meta &^= metaKind
}
