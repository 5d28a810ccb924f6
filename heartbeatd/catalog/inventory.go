package catalog

import (
	"errors"
	"io/fs"
	"path"
	"strings"
)

// This file completes the catalog's facts with the parameter files of OCF resources and with mount units, and
// finds the groups that need each other. It reads files only through the functions of a Reader.

// ItemReader describes the resources of one configuration. Its functions may be nil.
type ItemReader struct {
	Dirs      []string // The first of these configuration directories that has a parameter file provides it.
	ReadFile  func(name string) ([]byte, error)
	UnitFiles func(unit string) []string // It lists the file of a unit, followed by its drop-ins.
}

// Describe returns all facts about a script with its arguments.
func (r ItemReader) Describe(script string, args []string) Spec {
	s := Describe(script, args, nil)
	var stored map[string]string
	var err error
	switch {
	case r.ReadFile == nil:
	case s.IsOCF():
		stored, err = r.parameterFile(s)
	case s.MountUnit != "" && r.UnitFiles != nil:
		stored, err = r.mountUnit(s.MountUnit)
	}
	if len(stored) > 0 {
		s = Describe(script, args, stored)
	}
	if err != nil && s.Unknown != "" {
		s.Unknown += " (" + err.Error() + ")"
	}
	return s
}

func (r ItemReader) parameterFile(s Spec) (params map[string]string, err error) {
	if names := s.Agent + s.Instance; s.Instance == "" || strings.Contains(names, "/") || strings.Contains(names, "..") {
		return nil, errors.New("the agent or the instance has no valid name")
	}
	for _, dir := range r.Dirs {
		var text []byte
		if text, err = r.ReadFile(path.Join(dir, "conf/OCF", s.AgentName(), s.Instance)); !errors.Is(err, fs.ErrNotExist) {
			return parseParameters(string(text)), err
		}
	}
	return nil, err
}

func (r ItemReader) mountUnit(unit string) (map[string]string, error) {
	params := map[string]string{}
	for _, name := range r.UnitFiles(unit) {
		text, err := r.ReadFile(name)
		if err != nil {
			return nil, err
		}
		parseMountUnit(string(text), params)
	}
	return params, nil
}
