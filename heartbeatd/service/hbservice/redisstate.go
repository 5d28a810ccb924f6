package hbservice

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
)

// redisLogin keeps the checks of one server from looking like failed logins.
type redisLogin struct {
	PID      int
	Password uint32     // This is the checksum of the password at the first check. The server has not loaded a later edit.
	Refusal  redisError // This is the answer to AUTH or INFO after which neither is sent again.
	NoWrites bool       // The access rules forbid the test of a write.
}

var (
	redisRefusal       = regexp.MustCompile(`^(WRONGPASS|NOPERM|ERR invalid password|ERR unknown command)`)
	redisWrongPassword = regexp.MustCompile(`^(WRONGPASS|NOAUTH|ERR invalid password)`)
	redisUnwritable    = regexp.MustCompile(`^(NOREPLICAS|OOM|READONLY|CLUSTERDOWN)`)
)

// askRedisState returns a conversation that warns if a server answers PING, but would refuse or delay every write.
func askRedisState(pid int, password, memoFile string) func(io.ReadWriter) error {
	return func(c io.ReadWriter) error {
		login, sum := readMemo[redisLogin](memoFile), crc32.ChecksumIEEE([]byte(password))
		if login.PID != pid {
			login = redisLogin{PID: pid, Password: sum}
		}
		untested := warningError("answers PING, but its writes are not tested, because its password has changed; " +
			"when requirepass in its files is in effect, remove " + memoFile)
		if isRedisReply(login.Refusal, redisWrongPassword) && password != "" {
			return untested
		} else if login.Refusal != "" {
			return nil
		}
		info, err := askRedis(c, "INFO")
		if err != nil && strings.HasPrefix(err.Error(), "NOAUTH") && password != "" && login.Password == sum {
			if _, err = askRedis(c, "AUTH", password); err == nil {
				info, err = askRedis(c, "INFO")
			}
		}
		if isRedisReply(err, redisRefusal) {
			login.Refusal, _ = errors.AsType[redisError](err)
		}
		if err = cmp.Or(err, judgeRedisInfo(info)); err == nil && !login.NoWrites {
			_, err = askRedis(c, "LPUSHX", "hb_service:absent", "") // This counts as a write, but does nothing to a missing key.
			login.NoWrites = isRedisReply(err, redisRefusal)
		}
		writeMemo(memoFile, login)
		switch {
		case errors.Is(err, net.ErrClosed): // The time is up.
			return warningError(`answers PING, but leaves commands waiting; it is overloaded, or "CLIENT PAUSE" is in effect`)
		case isRedisReply(err, redisLoading):
			return errLoading
		case isRedisReply(err, redisUnready), isRedisReply(err, redisUnwritable):
			return warningError(fmt.Sprintf("refuses writes: %.100q", err))
		case isRedisReply(err, redisWrongPassword) && password != "":
			return untested
		case exitCode(err) == degraded:
			return err
		}
		return nil
	}
}

func isRedisReply(err error, pattern *regexp.Regexp) bool {
	reply, _ := errors.AsType[redisError](err)
	return pattern.MatchString(string(reply))
}

func judgeRedisInfo(info string) error {
	values := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		values[name] = value
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(values[name], 10, 64)
		return n
	}
	switch limit := number("maxmemory"); {
	case values["slave_read_only"] == "1":
		return warningError(`refuses writes, because it is a replica; "REPLICAOF NO ONE" ends that`)
	case limit > 0 && values["maxmemory_policy"] == "noeviction" && number("used_memory")-number("mem_not_counted_for_evict") >= limit-limit/100:
		return warningError("has reached maxmemory, and refuses writes there; delete keys or raise the limit")
	}
	return nil
}
