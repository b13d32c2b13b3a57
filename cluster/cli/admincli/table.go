package admincli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"duva/cluster/netio/outbound"
	"duva/resp"
)

// printReply prints the reply to a --do command. It uses a human-friendly layout only on a terminal, because programs
// parse the plain output.
func printReply(out io.Writer, command []string, reply resp.Value, now time.Time) error {
	is := func(words ...string) bool { return slices.EqualFunc(command, words, strings.EqualFold) }
	switch {
	case !isTerminal(out):
	case is("memory", "prefixes"):
		return printPrefixes(out, reply.List)
	case is("health", "findings"):
		return printFindings(out, reply.List, now)
	}
	return outbound.Print(out, reply)
}

// isTerminal reports whether out is a character device. That includes devices such as /dev/null, which is harmless
// because no program parses their output.
func isTerminal(out io.Writer) bool {
	file, ok := out.(interface{ Stat() (os.FileInfo, error) })
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// printPrefixes prints the reply to MEMORY PREFIXES with a line for each prefix.
func printPrefixes(out io.Writer, prefixes []resp.Value) error {
	const gap = 2
	table := tabwriter.NewWriter(out, 0, 0, gap, ' ', tabwriter.AlignRight)
	for i, fields := range prefixes {
		prefix, names, figures := prefixCells(fields.List)
		if i == 0 {
			fmt.Fprintf(table, "%s\t  prefix\n", strings.Join(names, "\t"))
		}
		// Key names come from clients, so quote them to keep control characters away from the terminal.
		fmt.Fprintf(table, "%s\t  %q\n", strings.Join(figures, "\t"), prefix)
	}
	return table.Flush()
}

// prefixCells splits a prefix's fields, in which names and values alternate.
func prefixCells(fields []resp.Value) (prefix string, names, figures []string) {
	for i := 0; i+1 < len(fields); i += 2 {
		switch name, value := string(fields[i].Text), fields[i+1]; name {
		case "prefix":
			prefix = string(value.Text)
		case "sampled": // always 1
		default:
			names = append(names, name)
			figures = append(figures, strconv.FormatInt(value.Int, 10))
		}
	}
	return prefix, names, figures
}
