package s3

import (
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestNewAuthorityNeedsNoRestart(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("ETag", "1") }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	dir := t.TempDir()
	defer func(system []string) { bundles = system }(bundles)
	bundles = []string{dir + "/bundle"}
	s := New(config.Bucket{Endpoint: server.URL, Path: "bucket", Secrets: dir + "/secrets"})
	defer s.Close()
	get := func() error { _, err := s.Get(t.Context(), "object"); return err }

	if err := errors.Join(os.WriteFile(dir+"/secrets", []byte(spellings[0]), 0o600), Repeat(t.Context(), get)); err == nil || !strings.Contains(err.Error(), "is not trusted") {
		t.Fatalf("without the authority: got %v", err)
	}
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := errors.Join(os.WriteFile(bundles[0], authority, 0o600), Repeat(t.Context(), get)); err != nil {
		t.Errorf("with the authority: got %v", err)
	}
}
