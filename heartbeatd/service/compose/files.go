package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.org/classicha.git/internal/infile"
)

// findFiles returns the files of a project and the COMPOSE_ settings of its .env file. The Compose tools look for their
// files only if none is named, and a start has to name its override file.
func findFiles(path string) (dir string, files []string, settings map[string]string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", nil, nil, fmt.Errorf("%w; if the project is on the mirror, its Filesystem must come before Compose in haresources", err)
	}
	if dir = path; !info.IsDir() {
		dir, files = filepath.Dir(path), []string{path}
	}
	dotenv := filepath.Join(dir, ".env")
	data, err := infile.ReadRegular(dotenv, infile.Config)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, nil, err
	}
	if settings, err = parseSettings(string(data)); err != nil {
		return "", nil, nil, fmt.Errorf("%s:%w", dotenv, err)
	}
	switch {
	case files != nil:
	case settings["COMPOSE_FILE"] != "":
		for file := range strings.SplitSeq(settings["COMPOSE_FILE"], cmp.Or(settings["COMPOSE_PATH_SEPARATOR"], ":")) {
			if !filepath.IsAbs(file) {
				file = filepath.Join(dir, file)
			}
			files = append(files, file)
		}
	default:
		files, err = defaultFiles(dir)
	}
	return dir, files, settings, err
}

// defaultFiles returns the Compose file of a directory and its override file. The tools disagree about which of
// several candidates counts, so several are refused.
func defaultFiles(dir string) (files []string, err error) {
	for _, kind := range []string{"", ".override"} {
		var found []string
		for _, stem := range []string{"compose", "docker-compose", "podman-compose", "container-compose"} {
			for _, extension := range []string{".yaml", ".yml"} {
				file := filepath.Join(dir, stem+kind+extension)
				if _, err := os.Stat(file); err == nil {
					found = append(found, file)
				}
			}
		}
		switch {
		case len(found) > 1:
			return nil, fmt.Errorf("both %s and %s exist; remove one, or set COMPOSE_FILE in %s/.env", found[0], found[1], dir)
		case len(found) == 0 && kind == "":
			return nil, fmt.Errorf("%s has no compose.yaml or docker-compose.yml; if the project is on the mirror, its Filesystem must come before Compose in haresources", dir)
		}
		files = append(files, found...)
	}
	return files, nil
}

// parseSettings reads the variables of a .env file that select files, profiles and the project's name.
func parseSettings(text string) (map[string]string, error) {
	settings := map[string]string{}
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		name, value, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		switch name {
		case "COMPOSE_FILE", "COMPOSE_PATH_SEPARATOR", "COMPOSE_PROFILES", "COMPOSE_PROJECT_NAME":
		default:
			continue
		}
		closed := true
		if strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'") {
			value, _, closed = strings.Cut(value[1:], value[:1])
		} else {
			value, _, _ = strings.Cut(value, " #")
			value = strings.TrimSpace(value)
		}
		if !closed || strings.ContainsAny(value, "$\x00") {
			return nil, fmt.Errorf("%d: cannot read %s; write its value on one line and without variables", i+1, name)
		}
		settings[name] = value
	}
	return settings, nil
}
