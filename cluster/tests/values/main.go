// Command values converts public data sets into the values that the benchmarks use, in formats that applications cache.
//
//	go run ./cluster/tests/values SOURCES VALUES
//
// .docs/dev/benchmarks.md lists the files in SOURCES. VALUES gets one folder per kind, with one file per value.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
)

// kinds lists the kinds of values. If a source has more than limit values, an evenly spaced sample is taken.
var kinds = []struct {
	name, source string
	limit        int
	convert      func(path string) ([][]byte, error)
}{
	{"beacons", "navaids.csv", 12_000, eachRow(djangoModel)},
	{"breweries", "breweries.csv", 12_000, eachRow(javaBrewery)},
	{"cities", "cities", 22_000, cities},
	{"orders", "online-retail-dataset.csv", 12_000, orders},
	{"pages", "std", 1_200, pages},
	{"radios", "airport-frequencies.csv", 32_000, eachRow(messagePack)},
	{"runways", "runways.csv", 50_000, eachRow(jsonObject)},
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: values SOURCES VALUES; see .docs/dev/benchmarks.md")
	}
	if err := convertAll(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

// convertAll converts all sources. It writes nothing unless all of them are valid.
func convertAll(sources, target string) error {
	all := make([][][]byte, len(kinds))
	for i, kind := range kinds {
		values, err := kind.convert(filepath.Join(sources, kind.source))
		if err == nil && len(values) == 0 {
			err = errors.New("it has no record")
		}
		if err != nil {
			return fmt.Errorf("convert %s: %w; .docs/dev/benchmarks.md names its source", kind.source, err)
		}
		all[i] = sample(values, kind.limit)
	}
	if err := os.Mkdir(target, 0o777); err != nil {
		return fmt.Errorf("%w; name a new folder for the values", err)
	}
	for i, kind := range kinds {
		if err := write(filepath.Join(target, kind.name), all[i]); err != nil {
			return err
		}
	}
	return nil
}

// sample returns up to limit evenly spaced values.
func sample(all [][]byte, limit int) [][]byte {
	some := make([][]byte, min(len(all), limit))
	for i := range some {
		some[i] = all[int64(i)*int64(len(all))/int64(len(some))]
	}
	return some
}

func write(folder string, values [][]byte) error {
	if err := os.Mkdir(folder, 0o777); err != nil {
		return err
	}
	for i, value := range values {
		if err := os.WriteFile(filepath.Join(folder, fmt.Sprintf("%05d", i)), value, 0o666); err != nil {
			return err
		}
	}
	return nil
}
