package console

import (
	"bytes"
	"embed"
	"net/http"
	"regexp"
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
		"edit.js", "manage.js", "documents.js", "indexes.js", "clients.js", "shell.js", "prefixes.js", "views.js"},
}

// padding matches indentation, blank lines and // comments in scripts. They are stripped before serving to keep the
// page small, so no string in the files may span several lines, or contain // between spaces.
var padding = regexp.MustCompile(`(?m)^ *(//.*)?\n|^ +| // .*`)

// console registers the routes for the page. Its files are public; only the API reveals anything about the server.
func (h *Handler) console(m *http.ServeMux) {
	for pattern, names := range pageFiles {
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
			var text []byte
			for _, name := range names {
				text = append(text, must(page.ReadFile("page/"+name))...)
			}
			http.ServeContent(w, r, names[0], time.Time{}, bytes.NewReader(padding.ReplaceAll(text, nil)))
		})
	}
	m.HandleFunc("GET /favicon.ico", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNoContent)
	})
}
