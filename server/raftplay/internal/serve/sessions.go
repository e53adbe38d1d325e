package serve

import (
	"context"
	"errors"
	"net/http"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/classroom"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/internal/view/web"
)

// slowDeviceTimeout is how long a student's phone may take to load the part of the page for live clusters.
const slowDeviceTimeout = 30 * time.Second

// newClassHandler serves the sessions of a class's cluster. The server that has the class has checked the origin, and a school may share one
// address.
func newClassHandler(g gateway.Opener, tokens *auth.Tokens) (classroom.LiveHandler, error) {
	limits := web.Limits{
		ViewersPerAddressMax: classroom.DefaultLimits.DevicesMax, ViewersMax: classroom.DefaultLimits.DevicesMax, FirstTimeout: slowDeviceTimeout,
	}
	live, err := web.NewHandler(nil, web.Options{Sessions: classSessions{g}, ProtocolVersion: sessionpb.ProtocolVersion, Tokens: tokens, Limits: limits})
	if err != nil {
		return nil, err
	}
	return classHandler{live}, nil
}

// classHandler serves sessions at any path.
type classHandler struct{ *web.Handler }

func (h classHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = r.Clone(r.Context())
	r.URL.Path = web.LivePath
	r.Header.Del("Origin")
	h.Handler.ServeHTTP(w, r)
}

// sessions adapts a gateway to web.Sessions.
type sessions struct{ gateway.Opener }

func (s sessions) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (web.Session, error) {
	return encoded(s.Opener.Open(role, attach))
}

// classSessions are those of a class, whose students only watch.
type classSessions struct{ gateway.Opener }

func (s classSessions) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (web.Session, error) {
	if role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		return encoded(s.Opener.Open(role, attach))
	}
	return encoded(s.Watch(attach))
}

func encoded(session *gateway.Session, err error) (web.Session, error) {
	if errors.Is(err, gateway.ErrTooManyViewers) {
		return nil, &web.CloseReason{Code: web.CloseTryLater, Message: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	return encodedSession{session}, nil
}

// encodedSession adapts a gateway's session to web.Session.
type encodedSession struct{ *gateway.Session }

func (s encodedSession) Handle(ctx context.Context, r *sessionpb.Request) web.Frame {
	return s.Session.Handle(ctx, r)
}
