package web

import (
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Limits for requests to /metrics.
const (
	metricsTimeout     = 10 * time.Second
	metricsInFlightMax = 4
)

// addHealth adds the endpoints for operators' tools. Everybody may read /healthz and the status of /readyz, because load
// balancers need them. The others are restricted to operators.
func (h *Handler) addHealth(mux *http.ServeMux) {
	mux.HandleFunc("/healthz", serveHealth)
	mux.HandleFunc("/readyz", h.serveReady)
	if h.options.Metrics != nil {
		metrics := promhttp.HandlerFor(h.options.Metrics, promhttp.HandlerOpts{
			Timeout: metricsTimeout, MaxRequestsInFlight: metricsInFlightMax,
		})
		mux.Handle("/metrics", h.forOperators(metrics, h.options.MetricsOpen))
	}
	if h.options.Pprof {
		for path, serve := range map[string]http.HandlerFunc{
			"": pprof.Index, "cmdline": pprof.Cmdline, "profile": pprof.Profile, "symbol": pprof.Symbol, "trace": pprof.Trace,
		} {
			mux.Handle("/debug/pprof/"+path, h.forOperators(serve, false))
		}
		// The mux would redirect to an absolute path, which lacks that of a proxy.
		mux.HandleFunc("/debug/pprof", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "pprof/")
			w.WriteHeader(http.StatusTemporaryRedirect)
		})
	}
}

func serveHealth(w http.ResponseWriter, _ *http.Request) {
	writeText(w, http.StatusOK, "ok\n")
}

// serveReady tells only operators why the process is not ready.
func (h *Handler) serveReady(w http.ResponseWriter, r *http.Request) {
	var err error
	if h.options.Ready != nil {
		err = h.options.Ready()
	}
	switch {
	case err == nil:
		writeText(w, http.StatusOK, "ready\n")
	case h.operatorStatus(r) == http.StatusOK:
		writeText(w, http.StatusServiceUnavailable, "not ready: "+err.Error()+"\n")
	default:
		writeText(w, http.StatusServiceUnavailable, "not ready\n")
	}
}
