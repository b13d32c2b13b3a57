package rdb_test

import (
	"bytes"
	"fmt"

	"duva/persist/rdb"
)

func Example() {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	w.Write(rdb.AppendHeader(nil, rdb.Header{RedisVersion: "7.0.15", Created: 1700000000, Aux: []rdb.Aux{{Name: "repl-offset", Value: "12"}}}))
	var enc rdb.Encoder
	items := rdb.AppendSelect(nil, 3)
	items = rdb.AppendResize(items, 2, 1)
	items = enc.AppendString(items, []byte("greeting"), []byte("hello"), 0)
	items = enc.AppendString(items, []byte("visits"), []byte("200"), 4_000_000_000_000)
	w.Write(items)
	if err := w.Finish(); err != nil {
		fmt.Println(err)
	}

	r := rdb.NewReader(&file, rdb.Options{})
	for {
		e, err := r.Next()
		if err != nil {
			fmt.Println(err)
			return
		}
		switch e.Kind {
		case rdb.KindAux:
			fmt.Printf("%s: %s\n", e.Key, e.Value)
		case rdb.KindItem:
			fmt.Printf("database %d: %s is %s, due %d\n", e.DB, e.Key, e.Value, e.Deadline)
		case rdb.KindEnd:
			fmt.Println("checked:", e.Checked)
			return
		}
	}
	// Output:
	// redis-ver: 7.0.15
	// redis-bits: 64
	// ctime: 1700000000
	// used-mem: 0
	// repl-offset: 12
	// database 3: greeting is hello, due 0
	// database 3: visits is 200, due 4000000000000
	// checked: true
}

func ExampleParsePayload() {
	var enc rdb.Encoder
	value, err := rdb.ParsePayload(enc.AppendPayload(nil, []byte("hello")), 1<<20)
	fmt.Printf("%s %v\n", value, err)
	// Output: hello <nil>
}

func ExampleReader_Element() {
	var enc rdb.Encoder
	payload := enc.AppendContainerPayload(nil, rdb.TypeSortedSet, 2)
	payload = enc.AppendElement(payload, &rdb.Element{Text: []byte("alice"), Score: 2.5})
	payload = enc.AppendElement(payload, &rdb.Element{Text: []byte("bob"), Score: 7})

	r, err := rdb.NewPayloadReader(payload, 1<<20, rdb.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	item, err := r.Next()
	fmt.Println(item.Type, item.Items, err)
	for {
		e, err := r.Element()
		if err != nil {
			fmt.Println(err)
			break
		}
		fmt.Printf("%s has %v\n", e.Text, e.Score)
	}
	end, err := r.Next()
	fmt.Println(end.Kind == rdb.KindEnd, err)
	// Output:
	// a sorted set (binary scores) 2 <nil>
	// alice has 2.5
	// bob has 7
	// EOF
	// true <nil>
}
