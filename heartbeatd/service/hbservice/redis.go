package hbservice

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/pace"
)

// redisError is an error reply.
type redisError string

func (e redisError) Error() string { return string(e) }

// askRedis sends a command whose reply is a string.
func askRedis(c io.ReadWriter, words ...string) (string, error) {
	request := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, w := range words {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(w), w)
	}
	_, _ = c.Write(request) // A server that has closed the connection may have sent its reason.
	r := bufio.NewReader(io.LimitReader(c, maxAnswer))
	line, err := r.ReadString('\n')
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(line[1:])
	switch size, err := strconv.ParseUint(text, 10, 16); {
	case line[0] == '+', line[0] == ':':
		return text, nil
	case line[0] == '-':
		return "", redisError(text)
	case line[0] == '$' && err == nil:
		data := make([]byte, size+2)
		_, err := io.ReadFull(r, data)
		return string(data[:size]), err
	}
	return "", unexpected(line)
}

var (
	redisLoading = regexp.MustCompile(`^LOADING`)
	redisUnready = regexp.MustCompile(`^(BUSY|MISCONF|MASTERDOWN|ERR max number of clients)`)
)

const errLoading closedError = "is loading its data"

// pingRedis also accepts a demand for a password.
func pingRedis(c io.ReadWriter) error {
	_, err := askRedis(c, "PING")
	if _, replied := errors.AsType[redisError](err); !replied {
		return err
	}
	if isRedisReply(err, redisLoading) {
		return errLoading
	}
	if redisUnready.MatchString(err.Error()) {
		return warningError(fmt.Sprintf("refuses commands: %.100q", err))
	}
	return nil
}

// durableRedis are the settings with which Redis acknowledges only what is on disk.
var durableRedis = [][2]string{{"appendfsync", "always"}, {"no-appendfsync-on-rewrite", "no"}, {"appendonly", "yes"}}

// prepareRedis lets the running server write its append-only file, and only then edits the configuration.
// A Redis that starts with "appendonly yes" ignores its dump, so the other order would lose all keys.
func prepareRedis(ctx context.Context, host *audit.Host, in audit.Instance) error {
	values, sources := in.Settings()
	c, err := connectRedis(ctx, host, in)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := enableAppendOnly(ctx, c, cmp.Or(os.Getenv("REDISCLI_AUTH"), values["requirepass"])); err != nil {
		return err
	}
	for _, s := range durableRedis {
		name, value := s[0], s[1]
		if strings.EqualFold(cmp.Or(values[name], "no"), value) {
			continue
		}
		file := cmp.Or(sources[name], sources["appendfilename"]) // That one has a default, whose source is the main file.
		if !filepath.IsAbs(file) {
			return fmt.Errorf("set --%s %s in the command of %s", name, value, file)
		}
		if err := editFile(host.Root+file, func(text string) string { return setRedis(text, name, value) }); err != nil {
			return err
		}
	}
	return nil
}

// connectRedis returns a connection that gives up after an hour.
func connectRedis(ctx context.Context, host *audit.Host, in audit.Instance) (net.Conn, error) {
	pid, err := mainPID(host, in)
	if pid == 0 {
		return nil, cmp.Or(err, errors.New(`it is not running; start it and try again, but first set "appendonly no" if it has only a dump`))
	}
	list, err := sockets.Endpoints(pid)
	if err != nil || len(list) == 0 {
		return nil, cmp.Or(err, errors.New("it does not listen for connections"))
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	all := protocols["redis"].attempts(list)
	i, err := firstAnswer(ctx, all, tlsConfig(in))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", all[i], err)
	}
	c, err := all[i].dial(ctx, tlsConfig(in))
	if err != nil {
		return nil, err
	}
	return c, c.SetDeadline(time.Now().Add(time.Hour))
}

// enableAppendOnly returns when the append-only file is complete.
func enableAppendOnly(ctx context.Context, c io.ReadWriter, password string) error {
	if password != "" {
		_, _ = askRedis(c, "AUTH", password) // The next command shows whether it was needed and right.
	}
	for _, s := range durableRedis {
		if _, err := askRedis(c, "CONFIG", "SET", s[0], s[1]); err != nil {
			return fmt.Errorf("CONFIG SET %s: %w; see PREPARATION in hb_service(8)", s[0], err)
		}
	}
	for {
		info, err := askRedis(c, "INFO", "persistence")
		has := func(field string) bool { return strings.Contains(info, field+"\r\n") }
		switch {
		case err != nil:
			return err
		case !has("aof_rewrite_in_progress:0"):
		case !has("aof_enabled:1") || !has("aof_last_bgrewrite_status:ok"):
			return errors.New("it could not write the file; see its log, and check the free space")
		case has("aof_rewrite_scheduled:0"):
			return nil
		}
		if !pace.Sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// setRedis changes a setting in the text of redis.conf, or appends it.
func setRedis(text, name, value string) string {
	if line := regexp.MustCompile(`(?im)^[ \t]*` + name + `[ \t].*$`); line.MatchString(text) {
		return line.ReplaceAllString(text, name+" "+value)
	}
	return strings.TrimSuffix(text, "\n") + "\n" + name + " " + value + "\n"
}
