package infile

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyASmallRegularFileOfAServiceIsRead(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("plain", []byte("17\n"), 0o600), os.WriteFile("large", make([]byte, untrustedLimit+1), 0o600),
		os.Symlink("plain", "link"), unix.Mkfifo("fifo", 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"plain": "17\n", "large": "", "link": "", "fifo": "", ".": ""} {
		if got, err := ReadUntrusted(name); string(got) != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %.9q and %v", name, got, err)
		}
	}
}
