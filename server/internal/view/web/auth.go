package web

import (
	"net/http"
	"time"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/auth"
)

// roleOfToken returns the role that a token gives, or VIEWER_ROLE_UNSPECIFIED if it is invalid.
func roleOfToken(tokens *auth.Tokens, token string) sessionpb.ViewerRole {
	switch tokens.Role(token) {
	case auth.Operate:
		return sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR
	case auth.View:
		return sessionpb.ViewerRole_VIEWER_ROLE_VIEWER
	}
	return sessionpb.ViewerRole_VIEWER_ROLE_UNSPECIFIED
}

// forOperators restricts next to operators, unless open is set.
func (h *Handler) forOperators(next http.Handler, open bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status := http.StatusOK
		if !open {
			status = h.operatorStatus(r)
		}
		switch status {
		case http.StatusOK:
			w.Header().Set("Cache-Control", "no-store")
			next.ServeHTTP(w, r)
		case http.StatusMisdirectedRequest:
			writeText(w, status, "This server has another name: use that, or allow this one with --host or --allow-origin.\n")
		case http.StatusForbidden:
			writeText(w, status, "Without tokens, this is only for requests that no proxy forwards: set --operator-token-file.\n")
		case http.StatusTooManyRequests:
			writeText(w, status, "Too many wrong tokens from this address.\n")
		default:
			w.Header().Set("WWW-Authenticate", `Bearer realm="raftplay"`)
			writeText(w, status, "This requires the operator's token: Authorization: Bearer <token>.\n")
		}
	})
}

// operatorStatus returns StatusOK if a request comes from an operator, and else the status to respond with. Where a connection comes from
// proves nothing, because a proxy on the same machine forwards the requests of strangers. So a server with tokens always requires one, and
// a server without any refuses forwarded requests.
func (h *Handler) operatorStatus(r *http.Request) int {
	if !h.options.Tokens.Any() {
		switch {
		case !h.origins.allowsHost(r):
			return http.StatusMisdirectedRequest
		case h.maybeProxied(r):
			return http.StatusForbidden
		}
		return http.StatusOK
	}
	token, _ := auth.BearerToken(r.Header.Get("Authorization"))
	if token == "" {
		return http.StatusUnauthorized
	}
	role, reason := h.authorise(token, addressKey(h.proxies.clientOf(r)))
	switch {
	case role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR:
		return http.StatusOK
	case reason == nil || reason == reasonWrongToken:
		return http.StatusUnauthorized
	}
	return http.StatusTooManyRequests
}

// authorise returns the role that a token gives, or why its bearer is refused. A valid token is always accepted: clients may share an address,
// and none of them may lock out the others. A random token cannot be guessed anyway.
func (h *Handler) authorise(token, address string) (sessionpb.ViewerRole, *CloseReason) {
	const none = sessionpb.ViewerRole_VIEWER_ROLE_UNSPECIFIED
	if !h.options.Tokens.Any() {
		return sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR, nil
	}
	if token == "" {
		return none, reasonNoToken
	}
	role := roleOfToken(h.options.Tokens, token)
	switch {
	case role != none:
		return role, nil
	case !h.wrongTokens.allow(time.Now(), address):
		return none, reasonWrongTokensMax
	}
	return none, reasonWrongToken
}
