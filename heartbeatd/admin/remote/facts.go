package remote

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"
)

// Facts are what one node says of itself, for a comparison.
type Facts struct {
	Name    string // as it calls itself
	Version string // "Heartbeat 3.0.6", "heartbeatd 0.7.0"; "" if there is none
	Starts  bool   // heartbeat starts at boot
	Runs    bool   // heartbeat, now
	Scripts []Script
	Check   string // what "heartbeatd --check" printed; "" if the node has none
	View    []byte // of "hb_mon -j"; nil if it does not answer
	Files   Set

	// Ahead says between which values its clock is ahead of ours.
	Ahead [2]time.Duration
}

// HasHeartbeatd is false for a node with Heartbeat 3.0.6, or with neither program.
func (f *Facts) HasHeartbeatd() bool {
	return f.Version != "" && !strings.HasPrefix(f.Version, "Heartbeat ")
}

// Script is what stands behind the name of a resource.
type Script struct {
	Name string
	Path string // "" if there is none; systemctl for a unit
	Sum  string // of its text
	Boot string // what keeps it from starting at boot, if it does
}

// factsScript asks for them. names are those of scripts in haresources.
func factsScript(dir string, names []string, check string) string {
	var b strings.Builder
	b.WriteString("dir=" + shellescape.Quote(dir) + "\ncheck=" + shellescape.Quote(check) + factsText)
	for _, n := range names {
		fmt.Fprintf(&b, "script %s\n", shellescape.Quote(n))
	}
	b.WriteString(readScript(dir))
	b.WriteString("say late; date +%s\n")
	return b.String()
}

const factsText = `
say early; date +%s
say name; { [ -s "$dir/nodeinfo" ] && head -n 1 "$dir/nodeinfo"; } || uname -n
ours=
for p in heartbeatd /usr/libexec/heartbeat/heartbeatd; do
	[ -n "$ours" ] || ! command -v "$p" >/dev/null || ours=$p
done
if [ -n "$ours" ]; then
	say version; "$ours" --version | tail -n 1
	[ -z "$check" ] || { say check; "$ours" $check -C "$dir" 2>&1; }
	say view; "$ours" hb_mon -j 2>/dev/null
else
	for p in /usr/libexec/heartbeat/heartbeat /usr/lib/heartbeat/heartbeat /usr/lib64/heartbeat/heartbeat; do
		[ ! -x "$p" ] || { say version; echo "Heartbeat $("$p" -V)"; break; }
	done
fi
atboot() { # NAME: what to type so that it does not start at boot, if it does
	if [ -d /run/systemd/system ]; then
		[ "$(systemctl is-enabled "$1.service" 2>/dev/null)" != enabled ] || echo "systemctl disable $1"
		return
	fi
	for l in /etc/rc[2345].d/S[0-9][0-9]"$1" /etc/rc.d/rc[2345].d/S[0-9][0-9]"$1"; do
		if [ -e "$l" ]; then
			if command -v update-rc.d >/dev/null; then echo "update-rc.d $1 disable"; else echo "chkconfig $1 off"; fi
			return
		fi
	done
}
say starts; atboot heartbeat
say runs; for p in /run/heartbeat.pid /var/run/heartbeat.pid; do
	[ ! -s "$p" ] || ! kill -0 $(cat "$p") 2>/dev/null || echo yes
done
script() {
	for p in "$dir/resource.d/$1" "/etc/init.d/$1"; do
		if [ -f "$p" ] && [ -x "$p" ]; then
			say "path $1"; echo "$p"
			say "text $1"; cksum <"$p"
			say "boot $1"; atboot "$1"
			return
		fi
	done
	for d in /etc /run /usr/local/lib /usr/lib /lib; do
		for u in "$1.service" "$1@.service"; do
			if [ -e "$d/systemd/system/$u" ]; then
				say "path $1"; echo systemctl
				say "boot $1"; atboot "$1"
				return
			fi
		done
	done
}
`

// Facts asks host, or this machine if host is empty. names are scripts of haresources; check is how heartbeatd is to check the
// files there, such as "--check", or "".
func (s *Shell) Facts(ctx context.Context, host, dir string, names []string, check string) (*Facts, error) {
	before := time.Now()
	var parts Parts
	var err error
	if host == "" {
		parts, err = runHere(ctx, factsScript(dir, names, check), Patience)
	} else {
		parts, err = s.Run(ctx, host, factsScript(dir, names, check))
	}
	after := time.Now()
	if err != nil {
		return nil, err
	}
	get := func(name string) string {
		text, _ := parts.Find(name)
		return strings.TrimSpace(string(text))
	}
	f := &Facts{
		Name: strings.ToLower(get("name")), Version: get("version"), Starts: get("starts") != "", Runs: get("runs") != "",
		Check: get("check"), Files: there(parts, dir),
	}
	f.View, _ = parts.Find("view")
	for _, n := range names {
		f.Scripts = append(f.Scripts, Script{Name: n, Path: get("path " + n), Sum: get("text " + n), Boot: get("boot " + n)})
	}
	early, err1 := strconv.ParseInt(get("early"), 10, 64)
	late, err2 := strconv.ParseInt(get("late"), 10, 64)
	if err1 == nil && err2 == nil {
		// It said "early" after we had asked, and "late" before we had the answer; a second is cut off from both.
		f.Ahead = [2]time.Duration{time.Unix(late, 0).Sub(after), time.Unix(early+1, 0).Sub(before)}
	}
	return f, nil
}
