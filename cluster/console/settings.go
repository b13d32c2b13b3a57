package console

import (
	"encoding/json"
	"net/http"
	"slices"

	"duva/config"
)

// sharedSettings serves /api/shared. It lists the names and aliases of the settings that CONFIG SET changes on all
// nodes of this cluster.
func (h *Handler) sharedSettings(w http.ResponseWriter, _ *http.Request, v *localClient) {
	shared, names := h.node.SharedSettings(), []string{}
	for i := range config.Settings {
		if s := &config.Settings[i]; slices.Contains(shared, s.Name) {
			names = append(names, s.Names()...)
		}
	}
	h.describe(w.Header(), v)
	_ = json.NewEncoder(w).Encode(names)
}
