package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

func TestLinkWithAnEscapedHashLeadsToThePage(t *testing.T) {
	for path, want := range map[string]string{
		"/%23run=Y2Rg_-":             "/raft/#run=Y2Rg_-",
		"/%23run%3DY2Rg":             "/raft/#run%3DY2Rg",
		"/%2523class=CJDTH":          "/raft/#class=CJDTH",
		"/%23learn/12-figure-8/4":    "/raft/#learn/12-figure-8/4",
		"/%23learn%2FWeek%203?embed": "/raft/?embed#learn%2FWeek%203",
		"/index.html%23live":         "/raft/#live",
	} {
		response := httptest.NewRecorder()
		site{}.ServeHTTP(response, httptest.NewRequest("GET", path, nil))
		behindProxy, err := url.Parse("/raft" + path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := behindProxy.Parse(response.Header().Get("Location"))
		if err != nil || response.Code != http.StatusFound || got.String() != want {
			t.Errorf("%s: status %d to %v (%v), want %s", path, response.Code, got, err, want)
		}
	}
	response := httptest.NewRecorder()
	site{}.ServeHTTP(response, httptest.NewRequest("GET", "/other/%23run=Y2Rg", nil))
	if response.Code != http.StatusNotFound {
		t.Errorf("another path has status %d", response.Code)
	}
}
