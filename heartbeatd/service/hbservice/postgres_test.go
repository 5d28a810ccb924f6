package hbservice

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/sockets"
)

func TestLoginIsTriedOnlyIfItWillSucceed(t *testing.T) {
	for text, want := range map[string][2]bool{
		"": {false, false},
		"local all postgres peer # stock\nhost all all ::1/128 md5":           {true, false},
		"local shop all reject\nlocal all \"root\", postgres \\\ntrust\r\n":   {true, true},
		"local all all peer map=admins\nhostssl all all all cert":             {false, false},
		"local all +staff reject\nlocal all all peer\nhost all all all md5":   {false, false},
		"include more.conf\nlocal all all peer":                               {false, false},
		"host all all 0.0.0.0/0 reject\nhost all shop all md5":                {false, true},
		"local all all pam\nhost all shop all md5\nhost all all all reject\n": {false, false},
	} {
		if rules := parseHBA(text); [2]bool{rules.trusts("postgres"), rules.rejectsNetwork()} != want {
			t.Errorf("%q: want [trusts rejectsNetwork] = %v", text, want)
		}
	}
}

func fatal(code string) string { return postgresMessage("E", "C"+code+"\x00Mtext\x00\x00") }

var postgresAnswers = map[string]error{
	postgresMessage("R", zeros(4)) + postgresMessage("Z", "I"): nil,
	postgresMessage("R", "\x00\x00\x00\x0aSCRAM"):              errRefused,
	fatal("28000"):    errRefused,
	fatal("3D000"):    errRefused,
	fatal("53300"):    warningError(`refuses clients: "text"`),
	fatal("57P03"):    closedError(`refuses clients: "text"`),
	"Ecould not fork": warningError("refuses clients: it cannot start another process"),
	"HTTP/1.1":        errUnexpected,
}

func TestPostgresAnswers(t *testing.T) {
	for text, want := range postgresAnswers {
		if got := loginPostgres(canned(text), "postgres", new(97)); !errors.Is(got, want) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestOnlyAnUnusableDatabaseIsAFailure(t *testing.T) {
	ready := postgresMessage("Z", "I")
	list := ready + postgresMessage("D", zeros(rowHeader)+"postgres") + postgresMessage("D", zeros(rowHeader)+"shop") + ready
	for answer, fails := range map[string]bool{list: false, fatal("28000"): false, fatal("55000"): false, postgresMessage("R", "password"): false,
		fatal("22023"): true, fatal("58P01"): true} {
		err := checkDatabases(func(database, query string) ([]string, error) {
			return queryPostgres(canned(map[string]string{"postgres": fatal("3D000"), "template1": list, "shop": answer}[database]), "postgres", database, query)
		}, allDatabases)
		if (err != nil) != fails || fails && !strings.Contains(err.Error(), `"shop"`) {
			t.Errorf("%q: got %v", answer, err)
		}
	}
}

func FuzzLogins(f *testing.F) {
	for text := range postgresAnswers {
		f.Add(text)
	}
	f.Add("local all all peer\nhost all all all reject\n")
	f.Add(mysqlPacket(2, "\xfe") + mysqlPacket(4, "\x00") + mysqlPacket(1, "\xfe"))
	f.Fuzz(func(t *testing.T, text string) {
		if loginPostgres(canned(text), "postgres", new(0)) == nil && !strings.Contains(text, "Z") {
			t.Error("a login succeeds without ReadyForQuery")
		}
		_, _ = queryPostgres(canned(text), "postgres", "shop", allDatabases)
		_ = loginMySQL(canned(text), plainMySQL)
		parseHBA(text).trusts("postgres")
		parseHBA(text).rejectsNetwork()
	})
}

func TestOnlyProgressExcusesAClosedServer(t *testing.T) {
	for name, c := range map[string]struct {
		sample func(second int) work
		want   time.Duration
	}{
		"progress":       {func(s int) work { return work{Done: strings.Repeat("x", s/10)} }, time.Hour},
		"idle":           {func(int) work { return work{} }, idleLimit},
		"a hung command": {func(int) work { return work{Command: true} }, commandLimit},
		"a long fsync":   {func(int) work { return work{Busy: true} }, busyLimit},
		"a crash loop":   {func(s int) work { return work{Worker: s, Done: strings.Repeat("x", s), Busy: true} }, idleLimit},
	} {
		var p progress
		var got time.Duration
		for ; got < time.Hour; got += 5 * time.Second {
			if _, stalled := p.add(time.Minute+got, c.sample(int(got.Seconds()))); stalled {
				break
			}
		}
		if got != c.want {
			t.Errorf("%s is tolerated for %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyTheMainInstanceCausesARestart(t *testing.T) {
	instance := func(text string, code int) *postmaster {
		name, _, _ := strings.Cut(text, ":")
		return &postmaster{unit: "postgresql@" + name + ".service", endpoints: []sockets.Endpoint{{Address: text}}, code: code}
	}
	for _, c := range []struct {
		works, hangs string
		want         int
	}{
		{"15-main:5432", "16-main:5433", degraded},
		{"15-main:5433", "15-shop:5432", failed},
		{"15-main:6000", "15-shop:6001", degraded},
		{"15-shop:6000", "15-main:6001", failed},
		{"15-shop:6000", "15-wiki:6001", failed},
	} {
		if got, text := combine([]*postmaster{instance(c.works, healthy), instance(c.hangs, failed)}); got != c.want ||
			strings.Contains(text, "systemctl restart postgresql@") != (got == degraded) {
			t.Errorf("%+v: got %d %s", c, got, text)
		}
	}
}
