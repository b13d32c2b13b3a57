package estimate

import (
	"io"

	"duva/cache"
	"duva/cluster/node/indexset"
	"duva/persist/rdb"
)

// recordBytes is a key's approximate overhead, in addition to its name and value.
const recordBytes = 16

// fileSurvey adds the contents of an RDB file to a survey.
type fileSurvey struct {
	*Survey
	reader    *rdb.Reader
	builder   Builder
	databases map[int]*Database
}

// SurveyFile reads a whole RDB file, and returns a survey whose sample already has its values. size is 0 if unknown.
// Keys that have since expired are counted too, because the Redis memory usage recorded in the file includes them.
func SurveyFile(in io.Reader, size int64) (*Survey, error) {
	s := NewSurvey(&Source{product: "Redis"})
	return s, s.readFile(in, size)
}

func (s *Survey) readFile(in io.Reader, size int64) error {
	o := rdb.Options{Size: size, Containers: true, Modules: cache.LoadsModule, Losses: true, SkipAbove: LongestString,
		Maps: cache.MapLoader, Decoder: new(cache.StoredDecoder)}
	f := fileSurvey{Survey: s, reader: rdb.NewReader(in, o), databases: map[int]*Database{}}
	for {
		skipped := f.reader.Skipped()
		e, err := f.reader.Next()
		if err != nil {
			return err
		}
		switch e.Kind {
		case rdb.KindEnd:
			return nil
		case rdb.KindAux:
			f.addAuxField(string(e.Key), string(e.Value))
		case rdb.KindModule:
			s.source.addModuleIndexes(&e)
		case rdb.KindLoss:
			if !e.Loss.Partial {
				s.addUnsupported(e.Loss.What)
			}
		case rdb.KindItem:
			if err := f.builder.read(f.reader, &e, skipped); err != nil {
				return err
			}
			f.addItem(&e)
		}
	}
}

func (f *fileSurvey) addAuxField(name, value string) {
	switch name {
	case "used-mem":
		f.source.used = Info{name: value}.number(name)
	case "aof-base", "aof-preamble":
		f.source.aofBase = value == "1"
		f.source.appendOnly = f.source.aofBase
	case indexset.Aux:
		create, _ := indexset.Command([]byte(value)) // AddIndex rejects a damaged one
		f.source.AddIndex(create)
	case "valkey-ver":
		f.source.product = valkey
	}
}

// addItem adds the item that the builder has read.
func (f *fileSurvey) addItem(item *rdb.Event) {
	k := Key{DB: f.database(item.DB), Name: string(item.Key)}
	k.Size = recordBytes + int64(len(k.Name)) + f.builder.bytes + f.builder.long
	switch {
	case item.Module != nil:
		k.Type = item.Module.Name
	case item.Type == rdb.TypeMap:
		k.Type = f.builder.mapType
	default:
		k.Type = coreTypes[item.Type.Shape()]
	}
	k.DB.keys++
	if item.Deadline != 0 {
		k.DB.expiring++
	}
	sampled := f.add(k)
	if sampled == nil {
		return
	}
	var err error
	sampled.Memory = k.Size
	sampled.Value, err = f.builder.valueOf(sampled, item)
	if err != nil {
		f.addUnsupported("an unknown form of the type " + k.Type)
	}
}

func (f *fileSurvey) database(number int) *Database {
	number = min(number, cache.MaxDatabases) // Duva supports no database from this number on, so lump them together
	db := f.databases[number]
	if db == nil {
		db = &Database{Number: number, Complete: true}
		f.databases[number] = db
		f.source.Databases = append(f.source.Databases, db)
	}
	return db
}
