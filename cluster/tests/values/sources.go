package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// row is a line of a CSV file.
type row struct{ names, texts []string }

// get returns the text in a column, or "" if there is no such column.
func (r row) get(name string) string {
	if i := slices.Index(r.names, name); i >= 0 {
		return r.texts[i]
	}
	return ""
}

func readRows(path string) (rows []row, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	lines, err := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff")))).ReadAll()
	for i := 1; i < len(lines); i++ {
		rows = append(rows, row{lines[0], lines[i]})
	}
	return rows, err
}

// eachRow returns a conversion that turns each row into one value.
func eachRow(format func(row) ([]byte, error)) func(path string) ([][]byte, error) {
	return func(path string) (values [][]byte, err error) {
		rows, err := readRows(path)
		for i, r := range rows {
			value, err := format(r)
			if err != nil {
				return nil, fmt.Errorf("row %d: %w", i+1, err)
			}
			values = append(values, value)
		}
		return values, err
	}
}

// orders returns the invoices that have up to 100 lines. An invoice's rows must be consecutive.
func orders(path string) (values [][]byte, err error) {
	rows, err := readRows(path)
	for len(rows) > 0 {
		number, n := rows[0].get("InvoiceNo"), 1
		for n < len(rows) && rows[n].get("InvoiceNo") == number {
			n++
		}
		if n <= 100 {
			value, err := phpInvoice(rows[:n])
			if err != nil {
				return nil, fmt.Errorf("invoice %q: %w", number, err)
			}
			values = append(values, value)
		}
		rows = rows[n:]
	}
	return values, err
}

// eachFile visits the files with the given suffix in a folder and its subfolders.
func eachFile(folder, suffix string, visit func(content []byte) error) error {
	files := os.DirFS(folder)
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(name, suffix) {
			return err
		}
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		if err := visit(content); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
}

// cities returns the elements of the JSON arrays in a folder, without white space.
func cities(folder string) (values [][]byte, err error) {
	err = eachFile(folder, ".json", func(content []byte) error {
		var compact bytes.Buffer
		if err := json.Compact(&compact, content); err != nil {
			return err
		}
		var elements []json.RawMessage
		err := json.Unmarshal(compact.Bytes(), &elements)
		for _, element := range elements {
			values = append(values, element)
		}
		return err
	})
	return values, err
}

// pages returns the HTML files of 2 to 100 KB.
func pages(folder string) (values [][]byte, err error) {
	err = eachFile(folder, ".html", func(content []byte) error {
		if len(content) >= 2_000 && len(content) <= 100_000 {
			values = append(values, content)
		}
		return nil
	})
	return values, err
}
