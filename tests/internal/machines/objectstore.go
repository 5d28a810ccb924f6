package machines

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"example.org/classicha.git/tests/kit/s3test"
)

// StoreHost is the name of the object store, which is on the management network like the witness host.
const (
	StoreHost    = "s3.example.org"
	StoreAddress = "203.0.113.102"
)

// ObjectStore is SeaweedFS behind a proxy that speaks HTTPS.
type ObjectStore struct {
	*s3test.Server
	*s3test.Proxy
}

// AddObjectStore starts a store with the bucket s3test.Bucket. The machines can resolve StoreHost, and trust its certificate.
func (s *Site) AddObjectStore() ObjectStore {
	s.t.Helper()
	server := s3test.Start(s.t, s3test.SeaweedFS, s.Inside)
	store := ObjectStore{server, s3test.NewProxy(s.t, server)}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(s.t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: StoreHost}, DNSNames: []string{StoreHost}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(48 * time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(s.t, err)
	for _, m := range s.machines {
		must(s.t, os.MkdirAll(m.Path("/etc/ssl/certs"), 0o755))
		must(s.t, appendTo(m.Path("/etc/ssl/certs/ca-certificates.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
		must(s.t, appendTo(m.Path("/etc/hosts"), []byte(StoreAddress+" "+StoreHost+"\n")))
	}

	must(s.t, s.Shell(fmt.Sprintf("ip addr add %s/32 dev br%d", StoreAddress, ManagementNet)))
	var listener net.Listener
	must(s.t, s.Inside(func() (err error) {
		listener, err = new(net.ListenConfig).Listen(s.t.Context(), "tcp4", StoreAddress+":443")
		return err
	}))
	front := &http.Server{Handler: store.Proxy, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0),
		IdleTimeout: 5 * time.Second, // Hosted stores close idle connections too, so most requests need a new one.
		TLSConfig:   &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}}}
	go func() { _ = front.ServeTLS(listener, "", "") }()
	s.t.Cleanup(func() { _ = front.Close() })
	return store
}

func appendTo(name string, data []byte) error {
	old, _ := os.ReadFile(name) // A missing file is created.
	return os.WriteFile(name, append(old, data...), 0o644)
}
