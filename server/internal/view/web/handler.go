package web

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"

	"golang.org/x/time/rate"
)

// headersAlways are part of every response, like the content security policy.
var headersAlways = map[string]string{
	"Cross-Origin-Opener-Policy": "same-origin",
	"Referrer-Policy":            "no-referrer",
	"X-Content-Type-Options":     "nosniff",
	ownHeader:                    "1",
}

// bodyBytesMax bounds the body of a request, which no handler reads. Only classes receive files, and have limits of their own.
const bodyBytesMax = 4 << 10

// classroomFilePath is where a teacher's page uploads the file that it shows.
const classroomFilePath = "/api/classroom/file/"

// LivePath is where sessions are served.
const LivePath = "/api/live"

// RecordingAddress is the place of the page that shows Options.Recording.
const RecordingAddress = "/#recording/served"

// Handler serves the page, the websocket, metrics and health checks. It has to be closed, either directly or by the Server
// that uses it.
type Handler struct {
	options Options
	limits  Limits
	log     *slog.Logger
	origins *originPolicy
	proxies trustedProxies
	csp     *contentSecurityPolicy
	// assetCSP lacks the hashes of the page's inline code, which would add a kilobyte to each of its many small files.
	assetCSP    *contentSecurityPolicy
	wrongTokens *addressLimiter
	upgrades    *addressLimiter
	warnings    *addressLimiter // by cause
	viewers     viewers
	mux         http.Handler
}

// NewHandler returns a handler for the page in files, which it reads into memory, and for what the options add. If files is
// nil, there is no page. If files contains no page, it returns ErrNotBuilt.
func NewHandler(files fs.FS, options Options) (*Handler, error) {
	if err := options.complete(); err != nil {
		return nil, err
	}
	h := &Handler{options: options, limits: options.Limits, log: cmp.Or(options.Log, slog.New(slog.DiscardHandler))}
	var err error
	if h.origins, err = newOriginPolicy(options.AllowOrigins, options.Hosts); err != nil {
		return nil, err
	}
	if h.proxies, err = parseTrustedProxies(options.TrustedProxies); err != nil {
		return nil, err
	}
	s := site{}
	if files != nil {
		if s, err = loadSite(files); err != nil {
			return nil, err
		}
	}
	if h.csp, err = newContentSecurityPolicy(s.inlineSources(), options.AllowConnect, options.AllowEmbed); err != nil {
		return nil, err
	}
	if h.assetCSP, err = newContentSecurityPolicy("", options.AllowConnect, options.AllowEmbed); err != nil {
		return nil, err
	}
	h.warnings = newWarningLimiter()
	h.wrongTokens = newAddressLimiter(rate.Limit(h.limits.WrongTokensPerMinute)/60, h.limits.WrongTokensBurst)
	h.upgrades = newAddressLimiter(rate.Limit(h.limits.UpgradesPerSecond), h.limits.UpgradesBurst)
	mux := http.NewServeMux()
	h.addHealth(mux)
	live := notServed("This server has no live cluster: start it with --stores, --attach or --etcd.")
	if options.Sessions != nil {
		live = h.forOwnPages(h.serveLive)
	}
	mux.Handle(LivePath, live)
	classroom := notServed("This server has no classes: start it with --classroom.")
	if options.Classroom != nil {
		classroom = h.forOwnPages(h.serveClassroom)
		mux.Handle("/classroom.json", classroom) // The page has an empty file there, for servers without classes.
	}
	mux.Handle("/api/classroom", classroom)
	mux.Handle("/api/classroom/", classroom)
	if options.Recording != nil {
		mux.Handle("/api/recording", h.forOwnPages(h.serveRecording))
	}
	mux.Handle("/", h.withLinkPreview(s))
	if options.Lessons != nil {
		mux.Handle(lessonsPath, &lessonFolder{files: options.Lessons, site: s})
	}
	h.mux = mux
	return h, nil
}

func (h *Handler) serveRecording(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/gzip")
	// An error only means that the client is gone.
	_, _ = w.Write(h.options.Recording)
}

func (h *Handler) serveClassroom(w http.ResponseWriter, r *http.Request) {
	if client := h.proxies.clientOf(r); client != r.RemoteAddr {
		r = r.WithContext(r.Context()) // a copy
		r.RemoteAddr = net.JoinHostPort(client, "0")
	}
	h.options.Classroom.ServeHTTP(w, r)
}

// ServeHTTP sets the common headers. Except for the files of classes, it refuses methods other than GET and HEAD, and requests with a large
// body.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range headersAlways {
		w.Header().Set(name, value)
	}
	csp := h.csp
	if strings.HasPrefix(r.URL.Path, "/"+hashedFolder) {
		csp = h.assetCSP
	}
	w.Header().Set("Content-Security-Policy", csp.header(r.Host))
	if strings.HasPrefix(r.URL.Path, "//") {
		// A proxy has replaced /raft in /raft/ by a slash. The mux would redirect to a path without /raft.
		r = r.Clone(r.Context())
		r.URL.Path, r.URL.RawPath = "/"+strings.TrimLeft(r.URL.Path, "/"), ""
	}
	upload := r.Method == http.MethodPut && h.options.Classroom != nil && strings.HasPrefix(r.URL.Path, classroomFilePath)
	if !upload && r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		writeText(w, http.StatusMethodNotAllowed, "Only GET and HEAD are allowed here.\n")
		return
	}
	if !upload && (r.ContentLength < 0 || r.ContentLength > bodyBytesMax) {
		w.Header().Set("Connection", "close")
		writeText(w, http.StatusRequestEntityTooLarge, "Requests with a body are not allowed here.\n")
		return
	}
	defer h.logPanic(r)
	h.mux.ServeHTTP(w, r)
}

// logPanic logs a panic and aborts the request.
func (h *Handler) logPanic(r *http.Request) {
	if p := recover(); p != nil {
		if p != http.ErrAbortHandler {
			h.log.Error("panic in a request", "path", truncate(r.URL.Path), "panic", p, "stack", string(debug.Stack()))
		}
		panic(http.ErrAbortHandler)
	}
}

// Close disconnects every viewer with a reason and waits for them to leave. When ctx is done first, it closes the remaining
// connections and returns an error.
func (h *Handler) Close(ctx context.Context) error {
	return h.viewers.close(ctx)
}

// writeText responds with a short text that must not be cached.
func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", contentTypes[".txt"])
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	// An error only means that the client is gone.
	_, _ = w.Write([]byte(text))
}

// contentSecurityPolicy lets the page run only its own files. 'wasm-unsafe-eval' allows it to compile WebAssembly, but not to
// evaluate JavaScript.
type contentSecurityPolicy struct {
	before, after string
	// connect lists the sources of connect-src in addition to this server.
	connect string
}

// connectSource matches a scheme, or a scheme with a host and maybe a port. It excludes spaces, commas and semicolons, which
// would begin another source, policy or directive. IPv6 addresses cannot be sources.
var connectSource = regexp.MustCompile(`^(wss?|https?):(//(\*\.)?[A-Za-z0-9_.-]+(:([0-9]{1,5}|\*))?)?$`)

// embeddingOrigin matches an origin for frame-ancestors.
var embeddingOrigin = regexp.MustCompile(`^(\*|https?://(\*\.)?[A-Za-z0-9_.-]+(:([0-9]{1,5}|\*))?)$`)

// newContentSecurityPolicy takes the hashes of the page's inline script and style, each after a space.
func newContentSecurityPolicy(inline string, allowConnect, allowEmbed []string) (*contentSecurityPolicy, error) {
	for _, origin := range allowEmbed {
		if !embeddingOrigin.MatchString(origin) {
			return nil, fmt.Errorf("%q is not a site that can embed the page: write https://host, or * for any", origin)
		}
	}
	if len(allowEmbed) == 0 {
		allowEmbed = []string{"'none'"}
	}
	for _, source := range allowConnect {
		if !connectSource.MatchString(source) {
			return nil, fmt.Errorf("%q is not a server that the page can connect to: write wss://host:port, or ws: for any", source)
		}
	}
	p := &contentSecurityPolicy{
		before: "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'" + inline + "; style-src 'self'" + inline +
			"; img-src 'self' data:; connect-src 'self'",
		after: "; worker-src 'self'; font-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; " +
			"frame-ancestors " + strings.Join(allowEmbed, " "),
	}
	if len(allowConnect) > 0 {
		p.connect = " " + strings.Join(allowConnect, " ")
	}
	return p, nil
}

// header returns the policy for a response to a request for host. In CSP 3, 'self' includes websockets to the same host and
// port, but not in Safari before version 16, which follows CSP 2. They are therefore listed, with and without TLS, because a
// proxy may add that.
func (p *contentSecurityPolicy) header(host string) string {
	own := ""
	if IsHost(host) && !strings.Contains(host, "[") {
		own = " ws://" + host + " wss://" + host
	}
	return p.before + own + p.connect + p.after
}
