package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/redact"
)

// This file is the directive backup of haext.cf.

const defaultBackupTimeout = 12 * time.Hour

// BackupLine is a line "backup" of haext.cf.
type BackupLine struct {
	Name           Word // of a group
	Every, Timeout time.Duration
	Program        []string
}

// Backup is a BackupLine with what haresources says about its group.
type Backup struct {
	BackupLine
	Group  int    // index in Haresources.Groups
	Mirror string // the name of the DRBD resource
}

// parseBackup does not quote an unknown word, because it may be a password.
func parseBackup(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	fail := func(t token, text string) ([]string, Findings) {
		return nil, extFail(at(t), "backup: "+text, "write backup GROUP every=TIME [timeout=TIME] /PROGRAM [ARGUMENT...], as in: backup shop every=1h /etc/backup/run")
	}
	w := words(rest.text, " \t", rest.col)
	start := slices.IndexFunc(w, func(t token) bool { return isProgram(t.text) })
	if start < 1 {
		return fail(rest, "a group, every= and the absolute path of a program are required")
	}
	l, args := BackupLine{Name: Word{w[0].text, at(w[0])}}, []string{w[0].text}
	for _, option := range w[1:start] {
		if wrong := l.set(strings.ToLower(option.text)); wrong != "" {
			return fail(option, wrong)
		}
		args = append(args, option.text)
	}
	if l.Every == 0 {
		return fail(w[start], "every= is required between the group and the program")
	}
	program, col, wrong, remedy := commandWords(rest.text[w[start].col-rest.col:], []Directive{{Name: "timeout"}})
	if wrong != "" {
		return nil, extFail(at(token{col: w[start].col + col}), "backup: "+wrong, remedy)
	}
	l.Program, l.Timeout = program, cmp.Or(l.Timeout, defaultBackupTimeout)
	e.Backups = append(e.Backups, l)
	return append(args, l.programWords()...), monthMeant(w[1:start], at)
}

// monthMeant reports a schedule such as every=1M, which is read as minutes. It does not keep the daemon from starting,
// because earlier releases have accepted the line.
func monthMeant(options []token, at func(token) Pos) (found Findings) {
	for _, option := range options {
		if name, value, _ := strings.Cut(option.text, "="); strings.EqualFold(name, "every") && strings.HasSuffix(value, "M") {
			found = append(found, Finding{Level: Fail, Stage: StageExt, Pos: at(option), Text: "backup: " + value + " is read as minutes, and there is no unit for months",
				Remedy: "write every=" + strings.ToLower(value) + " for minutes, or every=30d for a month"})
		}
	}
	return found
}

// set applies one option, and returns what is wrong with it.
func (l *BackupLine) set(option string) string {
	switch name, value, _ := strings.Cut(option, "="); {
	case name == "every" && l.Every > 0, name == "timeout" && l.Timeout > 0:
		return name + "= is already set"
	case name == "every":
		return extTime(func(*Ext) *time.Duration { return &l.Every }, time.Minute)(nil, value)
	case name == "timeout":
		return extTime(func(*Ext) *time.Duration { return &l.Timeout }, time.Second)(nil, value)
	}
	return "this word is neither an option nor the absolute path of a program"
}

func (l *BackupLine) programWords() (list []string) {
	for _, word := range l.Program {
		list = append(list, commandWord(word))
	}
	return list
}

// secrets also searches each argument by itself, because it may be a shell command or a value with spaces.
func (l *BackupLine) secrets() []string {
	list := commandSecrets(strings.Join(l.programWords(), " "))
	for _, word := range l.Program {
		list = slices.Concat(list, commandSecrets(word), commandSecrets(strings.ReplaceAll(word, ";", " ")))
		if name, value, ok := strings.Cut(word, "="); ok {
			list = append(list, redact.Values(name, value)...)
		}
	}
	return list
}

func resolveBackups(e *Ext, h *Haresources) (list []Backup, found Findings) {
	for _, l := range e.Backups {
		fail := func(text, remedy string) {
			found = append(found, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: l.Name.Pos, Text: "backup: " + text, Remedy: remedy})
		}
		group, err := h.GroupCalled(l.Name.Text)
		if err != nil {
			fail(err.Error(), "name one group")
			continue
		}
		var mirrors []string
		for _, r := range h.Groups[group].Resources {
			if s := r.Spec(); s.Kind == catalog.Mirror && !slices.Contains(mirrors, s.MirrorName()) {
				mirrors = append(mirrors, s.MirrorName())
			}
		}
		switch earlier := slices.IndexFunc(list, func(b Backup) bool { return slices.Contains(mirrors, b.Mirror) }); {
		case len(mirrors) == 0 || mirrors[0] == "all":
			fail(l.Name.Text+" names no mirror of which a snapshot could be taken", "the group needs a resource such as drbddisk::r0")
		case len(mirrors) > 1:
			fail(l.Name.Text+" has several mirrors, whose snapshots would not be consistent with each other", "make them volumes of one DRBD resource")
		case earlier >= 0:
			fail(fmt.Sprintf("%s already has a backup in line %d", l.Name.Text, list[earlier].Name.Pos.Line), "call both programs from one script")
		default:
			list = append(list, Backup{l, group, mirrors[0]})
		}
	}
	return list, found
}
