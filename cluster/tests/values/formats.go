package main

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The formats imitate each language's serializer, to the extent that these records need.

var big, little = binary.BigEndian, binary.LittleEndian

// scalar is the type inferred from a column's text.
type scalar uint8

const (
	null    scalar = iota
	integer        // fits in 32 bits
	float
	word
)

var decimal = regexp.MustCompile(`^-?(0|[1-9]\d{0,8})(\.\d+)?$`)

func parse(column, text string) (_ scalar, number float64) {
	number, err := strconv.ParseFloat(text, 64)
	switch {
	case text == "":
		return null, 0
	case err != nil || !decimal.MatchString(text) || strings.HasSuffix(column, "ident"):
		return word, 0
	case strings.Contains(text, "."):
		return float, number
	}
	return integer, number
}

func jsonObject(r row) ([]byte, error) {
	var members []string
	for i, text := range r.texts {
		switch kind, _ := parse(r.names[i], text); kind {
		case null:
			text = "null"
		case word:
			quoted, err := json.Marshal(text)
			if err != nil {
				return nil, err
			}
			text = string(quoted)
		}
		members = append(members, strconv.Quote(r.names[i])+":"+text)
	}
	return []byte("{" + strings.Join(members, ",") + "}"), nil
}

func messagePack(r row) ([]byte, error) {
	if len(r.names) > 15 {
		return nil, fmt.Errorf("it has %d columns; want up to 15", len(r.names))
	}
	b := []byte{0x80 | byte(len(r.names))}
	for i, text := range r.texts {
		b = appendPacked(b, r.names[i])
		switch kind, n := parse(r.names[i], text); {
		case kind == null:
			b = append(b, 0xc0)
		case kind == word:
			b = appendPacked(b, text)
		case kind == float || n < 0:
			b = big.AppendUint64(append(b, 0xcb), math.Float64bits(n))
		case n < 1<<7:
			b = append(b, byte(n))
		case n < 1<<8:
			b = append(b, 0xcc, byte(n))
		case n < 1<<16:
			b = big.AppendUint16(append(b, 0xcd), uint16(n))
		default:
			b = big.AppendUint32(append(b, 0xce), uint32(n))
		}
	}
	return b, nil
}

func appendPacked(b []byte, text string) []byte {
	switch n := len(text); {
	case n < 1<<5:
		b = append(b, 0xa0|byte(n))
	case n < 1<<8:
		b = append(b, 0xd9, byte(n))
	default:
		b = big.AppendUint32(append(b, 0xdb), uint32(n))
	}
	return append(b, text...)
}

// Python's pickle writes these bytes around the fields of the Django model airports.Navaid.
const (
	modelStart = "\x8c\x15django.db.models.base\x94\x8c\x0emodel_unpickle\x94\x93\x94" +
		"\x8c\x08airports\x94\x8c\x06Navaid\x94\x86\x94\x85\x94R\x94}\x94(" +
		"\x8c\x06_state\x94h\x00\x8c\x0aModelState\x94\x93\x94)\x81\x94}\x94(" +
		"\x8c\x06adding\x94\x89\x8c\x02db\x94\x8c\x07default\x94\x8c\x0cfields_cache\x94}\x94ub"
	modelEnd = "\x8c\x0f_django_version\x94\x8c\x065.2.20\x94ub."
)

func djangoModel(r row) ([]byte, error) {
	b := []byte(modelStart)
	for i, text := range r.texts {
		b = appendPickled(b, r.names[i])
		switch kind, n := parse(r.names[i], text); {
		case kind == null:
			b = append(b, 'N')
		case kind == word:
			b = appendPickled(b, text)
		case kind == float:
			b = big.AppendUint64(append(b, 'G'), math.Float64bits(n))
		case n < 0 || n >= 1<<16:
			b = little.AppendUint32(append(b, 'J'), uint32(int32(n)))
		case n >= 1<<8:
			b = little.AppendUint16(append(b, 'M'), uint16(n))
		default:
			b = append(b, 'K', byte(n))
		}
	}
	b = append(b, modelEnd...)
	frame := little.AppendUint64([]byte("\x80\x05\x95"), uint64(len(b))) // pickle protocol 5
	return append(frame, b...), nil
}

func appendPickled(b []byte, text string) []byte {
	if len(text) < 1<<8 {
		b = append(b, 0x8c, byte(len(text)))
	} else {
		b = little.AppendUint32(append(b, 'X'), uint32(len(text)))
	}
	return append(append(b, text...), 0x94)
}

// phpInvoice imitates PHP's serialize. It omits the customer.
func phpInvoice(lines []row) ([]byte, error) {
	date, err := time.Parse("1/2/2006 15:04", lines[0].get("InvoiceDate"))
	if err != nil {
		return nil, err
	}
	b := appendPHP([]byte("a:4:{"), "invoice_no", lines[0].get("InvoiceNo"), "date", date.Format(time.DateTime),
		"country", lines[0].get("Country"), "lines")
	b = fmt.Appendf(b, "a:%d:{", len(lines))
	for i, line := range lines {
		b = fmt.Appendf(b, "i:%d;a:4:{", i)
		b = appendPHP(b, "stock_code", line.get("StockCode"), "description", line.get("Description"))
		b = fmt.Appendf(appendPHP(b, "quantity"), "i:%s;", line.get("Quantity"))
		b = fmt.Appendf(appendPHP(b, "unit_price"), "d:%s;}", line.get("UnitPrice"))
	}
	return append(b, "}}"...), nil
}

func appendPHP(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = fmt.Appendf(b, `s:%d:"%s";`, len(text), text)
	}
	return b
}

// These are fixed parts of the output of Java's ObjectOutputStream. Those named first* begin the first object of a
// class.
const (
	firstBrewery = "\xac\xed\x00\x05sr\x00\x1bcom.example.catalog.Brewery\xd7z\xcfl\x941]\xd3\x02\x00\x0a" +
		"L\x00\x0bbreweryTypet\x00\x12Ljava/lang/String;L\x00\x04cityq\x00~\x00\x01L\x00\x07countryq\x00~\x00\x01" +
		"L\x00\x02idt\x00\x10Ljava/util/UUID;L\x00\x08latitudet\x00\x12Ljava/lang/Double;" +
		"L\x00\x09longitudeq\x00~\x00\x03L\x00\x04nameq\x00~\x00\x01L\x00\x0apostalCodeq\x00~\x00\x01" +
		"L\x00\x0dstateProvinceq\x00~\x00\x01L\x00\x0awebsiteUrlq\x00~\x00\x01xp"
	firstUUID = "sr\x00\x0ejava.util.UUID\xbc\x99\x03\xf7\x98m\x85/\x02\x00\x02" +
		"J\x00\x0cleastSigBitsJ\x00\x0bmostSigBitsxp"
	firstDouble = "sr\x00\x10java.lang.Double\x80\xb3\xc2J)k\xfb\x04\x02\x00\x01D\x00\x05valuex" +
		"r\x00\x10java.lang.Number\x86\xac\x95\x1d\x0b\x94\xe0\x8b\x02\x00\x00xp"
	nextDouble = "sq\x00~\x00\x0a" // a back reference to the class, by its object number
	javaNull   = 'p'
)

// javaBrewery imitates Java serialization. It omits the street and the phone number.
func javaBrewery(r row) ([]byte, error) {
	id, err := hex.DecodeString(strings.ReplaceAll(r.get("id"), "-", ""))
	if err != nil || len(id) != 16 {
		return nil, fmt.Errorf("the id %q is no UUID", r.get("id"))
	}
	b := []byte(firstBrewery)
	for _, name := range []string{"brewery_type", "city", "country"} {
		b = appendJava(b, r.get(name))
	}
	b = slices.Concat(b, []byte(firstUUID), id[8:], id[:8])
	start := firstDouble
	for _, name := range []string{"latitude", "longitude"} {
		if degrees, err := strconv.ParseFloat(r.get(name), 64); err != nil {
			b = append(b, javaNull)
		} else {
			b = big.AppendUint64(append(b, start...), math.Float64bits(degrees))
			start = nextDouble
		}
	}
	for _, name := range []string{"name", "postal_code", "state_province", "website_url"} {
		if text := r.get(name); text == "" {
			b = append(b, javaNull)
		} else {
			b = appendJava(b, text)
		}
	}
	return b, nil
}

func appendJava(b []byte, text string) []byte {
	return append(big.AppendUint16(append(b, 't'), uint16(len(text))), text...)
}
