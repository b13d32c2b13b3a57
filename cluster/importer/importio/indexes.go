package importio

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/importer"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/netio/outbound"
	"duva/cluster/node/indexset"
	"duva/persist/rdb"
	"duva/resp"
)

// searchModule is the name under which importer.Check reports the search indexes in a Redis dump. An import asks the
// source for the definitions, which also works with an encoding that indexset.FromRedis does not know. It is harmless
// if those are newer than the dump, because each FT.CREATE in the stream replaces any index of the same name, and
// FT.DROPINDEX is allowed to find nothing.
const searchModule = "module " + rdb.SearchModule

// maxIndexes limits how many indexes a source may list. This server's own limit is lower.
const maxIndexes = 10_000

// sourceIndexes returns an FT.CREATE command for each index on the source. lost lists the features of those indexes
// that cannot be imported.
func (m *importing) sourceIndexes(dump *io.SectionReader) (creates [][][]byte, lost []string, err error) {
	data, err := searchData(dump)
	if err != nil {
		return nil, nil, err
	}
	c, err := m.dial()
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	names, err := listIndexes(c.RedisConn)
	if err == nil && len(names) > maxIndexes {
		err = fmt.Errorf("there are more than %d", maxIndexes)
	}
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		info, err := c.Ask("FT.INFO", name)
		if err != nil {
			if now, listErr := listIndexes(c.RedisConn); listErr == nil && !slices.Contains(now, name) {
				continue // a client just dropped the index
			}
			return nil, nil, fmt.Errorf("FT.INFO %.100q: %w", name, err)
		}
		creates = append(creates, IndexDefinition(name, info))
	}
	aliases, lost := extras(c.RedisConn, names, data)
	for i, create := range creates {
		creates[i] = indexset.Aliased(create, aliases[string(create[1])])
	}
	return creates, lost, nil
}

// searchData returns the fields of searchModule in a dump.
func searchData(dump *io.SectionReader) ([]rdb.ModuleField, error) {
	for in := importer.NewReader(rewound(dump), dump.Size()); ; {
		e, err := in.Next()
		if err != nil {
			return nil, err
		}
		if e.Kind == rdb.KindModule && e.Module != nil {
			return e.Module.Fields, nil
		}
	}
}

// unknownIndex matches the errors that different Redis versions return for a name that is neither an index nor an
// alias.
var unknownIndex = regexp.MustCompile(`(?i)unknown index|no such index|index not found`)

// extras finds what FT.INFO does not show. It returns the aliases of the indexes, and lists their synonyms and
// TEMPORARY options in lost, because this server does not support those.
//
// It relies only on what all versions of the module data have in common: strings end with a zero byte, an index's flags
// follow its name, and every alias is stored as a string. To find out which strings are aliases, it asks the source.
// See IndexFlags in RediSearch's src/spec.h, and IndexSpec_RdbSave.
func extras(
	c *outbound.RedisConn, indexes []string, data []rdb.ModuleField,
) (aliases map[string][]string, lost []string) {
	aliases = map[string][]string{}
	const hasSynonyms, isTemporary = 0x100, 0x200
	asked := map[string]bool{}
	for i, field := range data {
		switch name, ok := strings.CutSuffix(string(field.Bytes), "\x00"); {
		case !ok || asked[name]:
		case !slices.Contains(indexes, name):
			asked[name] = true
			info, err := c.Ask("FT.INFO", name)
			index := string(infoField(info, "index_name").Text)
			if slices.Contains(indexes, index) {
				aliases[index] = append(aliases[index], name)
			} else if err == nil {
				lost = append(lost, fmt.Sprintf("alias %.100s", name))
			} else if !unknownIndex.MatchString(err.Error()) {
				return aliases, append(lost, fmt.Sprintf("possibly aliases (%.100s)", err))
			}
		case i+1 < len(data) && data[i+1].Form == rdb.ModuleUint:
			if data[i+1].Number&hasSynonyms != 0 {
				lost = append(lost, fmt.Sprintf("synonyms of %.100s", name))
			}
			if data[i+1].Number&isTemporary != 0 {
				lost = append(lost, fmt.Sprintf("TEMPORARY of %.100s", name))
			}
		}
	}
	return aliases, lost
}

func listIndexes(c *outbound.RedisConn) (names []string, err error) {
	list, err := c.Ask("FT._LIST")
	for _, name := range list.List {
		names = append(names, string(name.Text))
	}
	return names, err
}

// IndexDefinition converts Redis's RESP2 reply to FT.INFO into an FT.CREATE command. It keeps options that this server
// may not support, because an error is better than an index that matches different keys.
func IndexDefinition(name string, info resp.Value) [][]byte {
	rule := infoField(info, "index_definition")
	words := append([]string{"FT.CREATE", name, "ON", string(infoField(rule, "key_type").Text)},
		counted("PREFIX", infoField(rule, "prefixes"))...)
	for _, option := range []struct{ fact, word, usual string }{
		{"filter", "FILTER", ""},
		{"default_language", "LANGUAGE", "english"},
		{"language_field", "LANGUAGE_FIELD", "__language"},
		{"default_score", "SCORE", "1"},
		{"score_field", "SCORE_FIELD", "__score"},
		{"payload_field", "PAYLOAD_FIELD", "__payload"},
	} {
		if value := wordOf(infoField(rule, option.fact)); value != "" && value != option.usual {
			words = append(words, option.word, value)
		}
	}
	words = append(words, counted("STOPWORDS", infoField(info, "stopwords_list"))...)
	words = append(words, "SCHEMA")
	for _, field := range infoField(info, "attributes").List {
		words = append(words, fieldDefinition(field)...)
	}
	return sliceutil.Bytes(words...)
}

// fieldDefinition returns the FT.CREATE arguments for one attribute in FT.INFO, which consists of name-value pairs
// followed by flags.
func fieldDefinition(field resp.Value) []string {
	value := func(name string) string { return wordOf(infoField(field, name)) }
	words := []string{value("identifier"), "AS", value("attribute"), value("type")}
	if value("type") == "VECTOR" { // the other parameters tune a graph index, which this server does not use
		return append(words, value("algorithm"), "6",
			"TYPE", value("data_type"), "DIM", value("dim"), "DISTANCE_METRIC", value("distance_metric"))
	}
	for rest := field.List[min(6, len(field.List)):]; len(rest) > 0; rest = rest[1:] {
		switch word := wordOf(rest[0]); {
		// Omit an empty separator, which is the default for JSON.
		case word == "SEPARATOR" && len(rest) > 1 && len(rest[1].Text) == 0:
			rest = rest[1:]
		default:
			words = append(words, word)
		}
	}
	return words
}

// infoField looks up name in a list of alternating names and values. It returns the zero Value if name is missing.
func infoField(list resp.Value, name string) resp.Value {
	for pair := range slices.Chunk(list.List, 2) {
		if len(pair) == 2 && string(pair[0].Text) == name {
			return pair[1]
		}
	}
	return resp.Value{}
}

func wordOf(v resp.Value) string {
	if v.Kind == resp.KindInt {
		return strconv.FormatInt(v.Int, 10)
	}
	return string(v.Text)
}

// counted returns option followed by the list's length and elements, or nil if list is not an array.
func counted(option string, list resp.Value) (words []string) {
	if list.Kind == resp.KindArray && !list.Null {
		words = []string{option, strconv.Itoa(len(list.List))}
	}
	for _, v := range list.List {
		words = append(words, string(v.Text))
	}
	return words
}

// dumpIndexes returns an FT.CREATE command for each index in a dump that importer.Check has accepted for the target.
// The indexes precede all keys.
func dumpIndexes(dump *io.SectionReader, to importer.Target) (creates [][][]byte) {
	for d := smallCommandsOf(dump).For(to); ; {
		_, args, err := d.Next()
		switch {
		case err == nil && string(args[0]) == "FT.CREATE":
			args, _, _ = resp.CutCommand(nil, resp.AppendCommand(nil, args...)) // copy, because d reuses the memory
			creates = append(creates, args)
		case err != nil || string(args[0]) != "FUNCTION":
			return creates
		}
	}
}

func (m *importing) dropIndex(name []byte) error {
	return m.put(0, [][]byte{[]byte("FT.DROPINDEX"), name})
}
