package admincli

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"duva/resp"
)

// printFindings prints the reply to HEALTH FINDINGS with a paragraph for each finding.
func printFindings(out io.Writer, findings []resp.Value, now time.Time) error {
	if len(findings) == 0 {
		_, err := fmt.Fprintln(out, "All is well: this node has no findings.")
		return err
	}
	var paragraphs []string
	for _, finding := range findings {
		fields := map[string]resp.Value{}
		for i := 0; i+1 < len(finding.List); i += 2 {
			fields[string(finding.List[i].Text)] = finding.List[i+1]
		}
		text := func(name string) string { return printable(string(fields[name].Text)) }
		title := text("id")
		if text("subject") != "" {
			title += " (" + text("subject") + ")"
		}
		age := now.Sub(time.UnixMilli(fields["since"].Int))
		paragraphs = append(paragraphs, fmt.Sprintf("%s: %s, began %s ago\n  Problem: %s\n  Advice:  %s\n",
			strings.ToUpper(text("severity")), title, roughly(age), text("meaning"), text("advice")))
	}
	_, err := io.WriteString(out, strings.Join(paragraphs, "\n"))
	return err
}

// printable replaces control characters by spaces. A finding may quote a name that a client has chosen.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// roughly formats an age in a single unit. A negative age, which occurs if the clock was set back, counts as zero.
func roughly(age time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case age >= 2*day:
		return fmt.Sprintf("%d days", age/day)
	case age >= 2*time.Hour:
		return fmt.Sprintf("%d hours", age/time.Hour)
	case age >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", age/time.Minute)
	case age/time.Second == 1:
		return "1 second"
	}
	return fmt.Sprintf("%d seconds", max(age, 0)/time.Second)
}
