package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var page = strings.Repeat("<p>", 1000)

func writeSources(t *testing.T) (folder string) {
	const table = "a,b,c,d\n300,07,,1.5\n"
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"navaids.csv": table, "runways.csv": table, "airport-frequencies.csv": table,
		"breweries.csv": "id,name,brewery_type,city,country,longitude,latitude\n" +
			"61616161-6161-6161-6262-626262626262,N,T,C,L,2,1.5\n",
		"online-retail-dataset.csv": "InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice,Country\n" +
			strings.Repeat("6,S,D,1,2/1/2011 8:05,1,Peru\n", 101) + "7,S,Café,2,2/1/2011 8:05,0.5,Peru\n",
		"cities/AD.json": `[ {"z": "a b", "id": 1} ]`,
		"std/short.html": "<p>", "std/fs/long.html": page, "std/long.css": page,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	folder = t.TempDir()
	require.NoError(t, os.CopyFS(folder, files))
	return folder
}

func TestEachSourceGetsItsFormat(t *testing.T) {
	sources, target := writeSources(t), filepath.Join(t.TempDir(), "values")
	require.NoError(t, convertAll(sources, target))
	const oneAndAHalf, two = "\x3f\xf8\x00\x00\x00\x00\x00\x00", "\x40\x00\x00\x00\x00\x00\x00\x00"
	for kind, want := range map[string]string{
		"beacons": "\x80\x05\x95\xd4\x00\x00\x00\x00\x00\x00\x00" + modelStart +
			"\x8c\x01a\x94M\x2c\x01\x8c\x01b\x94\x8c\x0207\x94\x8c\x01c\x94N\x8c\x01d\x94G" + oneAndAHalf + modelEnd,
		"breweries": firstBrewery + "t\x00\x01Tt\x00\x01Ct\x00\x01L" + firstUUID + "bbbbbbbbaaaaaaaa" +
			firstDouble + oneAndAHalf + nextDouble + two + "t\x00\x01Nppp",
		"cities": `{"z":"a b","id":1}`,
		"orders": `a:4:{s:10:"invoice_no";s:1:"7";s:4:"date";s:19:"2011-02-01 08:05:00";s:7:"country";s:4:"Peru";` +
			`s:5:"lines";a:1:{i:0;a:4:{s:10:"stock_code";s:1:"S";s:11:"description";s:5:"Café";` +
			`s:8:"quantity";i:2;s:10:"unit_price";d:0.5;}}}`,
		"pages":   page,
		"radios":  "\x84\xa1a\xcd\x01\x2c\xa1b\xa207\xa1c\xc0\xa1d\xcb" + oneAndAHalf,
		"runways": `{"a":300,"b":"07","c":null,"d":1.5}`,
	} {
		got, err := os.ReadFile(filepath.Join(target, kind, "00000"))
		require.NoError(t, err)
		assert.Equal(t, want, string(got), kind)
		assert.NoFileExists(t, filepath.Join(target, kind, "00001"))
	}
	assert.ErrorContains(t, convertAll(sources, target), "name a new folder")
}

func TestAWrongSourceIsNamedAndNothingIsWritten(t *testing.T) {
	for name, text := range map[string]string{
		"runways.csv": "a,b\n1\n", "navaids.csv": "404: Not Found", "breweries.csv": "id\n7\n",
		"online-retail-dataset.csv": "a\n1\n", "cities/AD.json": "{}",
	} {
		sources, target := writeSources(t), filepath.Join(t.TempDir(), "values")
		require.NoError(t, os.WriteFile(filepath.Join(sources, name), []byte(text), 0o666))
		assert.ErrorContains(t, convertAll(sources, target), filepath.Base(name))
		assert.NoDirExists(t, target)
	}
}

func TestASampleSpreadsOverItsSource(t *testing.T) {
	assert.Equal(t, [][]byte{{0}, {2}}, sample([][]byte{{0}, {1}, {2}, {3}}, 2))
}
