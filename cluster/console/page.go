package console

import (
	"bytes"
	"embed"
	"net/http"
	"path"
	"regexp"
	"sync"
	"time"

	"duva/config"
)

// page holds the files of the console, a web page for operators that is a client of the API.
//
//go:embed page
var page embed.FS

// pagePolicy is the Content-Security-Policy. It restricts the page to its own files and this server's API, so scripts
// in keys or values cannot run, and no other site can frame it.
const pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; " +
	"frame-ancestors 'none'; require-trusted-types-for 'script'"

// pageFiles lists the files behind each of the page's routes. The scripts are concatenated in this order. They are
// served as one file so that a browser never gets parts of different releases from the nodes behind a load balancer.
var pageFiles = map[string][]string{
	"GET /{$}":         {"index.html"},
	"GET /console.css": {"console.css"},
	"GET /console.js": {"console.js", "nodes.js", "charts.js", "curve.js", "overview.js", "keys.js", "value.js",
		"edit.js", "manage.js", "documents.js", "sketches.js", "series.js", "indexes.js", "clients.js", "shell.js",
		"prefixes.js", "views.js"},
}

// padding matches what is stripped from a file before serving, by its extension, to keep the page small. Only the
// groups remain. In scripts, that is indentation, comments, and white space at some punctuation. So no string in them
// may span several lines, or contain // or one of these operators between spaces.
var padding = map[string]*regexp.Regexp{
	".html": regexp.MustCompile(`(?m)^ *\n|^ +`),
	".css":  regexp.MustCompile(`\s*([{};,>])\s*|(:) `),
	".js": regexp.MustCompile(
		`(?m)^ *(?://.*|/\*.*\*/)?\n|^ +|([{,;])(?: // .*)?\n| // .*| ([=!]==|[+<>]?=|=>|&&|\|\||\?\?|\?|:) `),
}

// console registers the routes for the page. Its files are public; only the API reveals anything about the server.
func (h *Handler) console(m *http.ServeMux) {
	for pattern, names := range pageFiles {
		content := sync.OnceValue(func() (text []byte) {
			for _, name := range names {
				text = append(text, must(page.ReadFile("page/"+name))...)
			}
			return padding[path.Ext(names[0])].ReplaceAll(text, []byte("$1$2"))
		})
		m.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if h.node.Config().HTTPConsole == config.ConsoleNo {
				http.NotFound(w, r)
				return
			}
			header := w.Header()
			header.Set("Content-Security-Policy", pagePolicy)
			header.Set("X-Content-Type-Options", "nosniff")
			header.Set("Referrer-Policy", "no-referrer")
			header.Set("Cache-Control", "no-cache") // an upgrade changes the files
			http.ServeContent(w, r, names[0], time.Time{}, bytes.NewReader(content()))
		})
	}
	m.HandleFunc("GET /favicon.ico", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNoContent)
	})
}
