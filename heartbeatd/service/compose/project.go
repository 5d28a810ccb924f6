package compose

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// project is a Compose project whose files have been read.
type project struct {
	engine   engine
	tool     program
	options  []string // for every call of the tool
	files    []string
	name     string
	model    *model
	services []service
	present  map[string]string // the IDs of its images on this node, once a start has provided them
}

// notInName matches what the Compose tools remove from a project's name.
var notInName = regexp.MustCompile(`[^-_a-z0-9]`)

// load reads the project with its Compose tool.
func (a *agent) load(ctx context.Context, e engine, tool program) (*project, error) {
	dir, files, settings, err := findFiles(a.path)
	if err != nil {
		return nil, err
	}
	// These settings replace those of the caller's environment: a start by hand must select the same services as the daemon's.
	p := &project{engine: e, tool: tool, files: files}
	p.tool.dir, p.tool.env = dir, []string{"COMPOSE_PROFILES=" + settings["COMPOSE_PROFILES"]}
	if p.options, err = p.profileOptions(ctx, settings["COMPOSE_PROFILES"]); err != nil {
		return nil, err
	}
	name := settings["COMPOSE_PROJECT_NAME"]
	merged, complaint, err := p.compose(ctx, files, "config")
	if err != nil && strings.Contains(complaint, "invalid choice: 'config'") {
		name = "" // podman-compose 1.0.3 always names a project after its directory.
		merged, err = p.mergeWithoutConfig(ctx)
	}
	if err == nil {
		p.model, err = parseModel([]byte(merged))
	}
	if err == nil {
		p.services, err = p.model.enabled(settings["COMPOSE_PROFILES"])
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0], err)
	}
	p.name = notInName.ReplaceAllString(strings.ToLower(cmp.Or(name, p.model.Name, filepath.Base(filepath.Dir(files[0])))), "")
	return p, nil
}

// mergeWithoutConfig returns the merged files for podman-compose 1.0.3, which has no command config, but prints the
// result of the merge whenever it is given several files. Naming the last file twice changes nothing that we read.
func (p *project) mergeWithoutConfig(ctx context.Context) (string, error) {
	out, _, err := p.compose(ctx, append(slices.Clone(p.files), p.files[len(p.files)-1]), "--dry-run", "ps")
	if err != nil {
		return "", err
	}
	_, merged, _ := strings.Cut(out, "** merged:\n")
	merged, _, complete := strings.Cut(merged, "\n}\n")
	if !complete {
		return "", fmt.Errorf("%v does not print the merged configuration; install version 1.0.3 or later", p.tool)
	}
	return merged + "}", nil
}

func (p *project) compose(ctx context.Context, files []string, args ...string) (stdout, stderr string, err error) {
	options := slices.Clone(p.options)
	for _, file := range files {
		options = append(options, "-f", file)
	}
	return p.tool.run(ctx, append(options, args...)...)
}

// up writes the override file, in JSON, which is valid YAML, and runs the command up with it. It returns the last error
// that the tool has printed, because podman-compose may exit with 0 although a container could not be created.
func (a *agent) up(ctx context.Context, p *project, options ...string) (hint string, err error) {
	// Even with --no-start, docker-compose 1.29 waits for the conditions of depends_on, and so for ever.
	noWait := slices.Contains(options, "--no-start") && p.tool.String() == "docker-compose"
	if err := writeJSON(a.overrideFile(), p.model.override(a.path, p.present, noWait)); err != nil {
		return "", err
	}
	args := append([]string{"up"}, options...)
	if len(p.services) < len(p.model.Services) { // Not every tool knows profiles.
		for _, s := range p.services {
			args = append(args, s.Name)
		}
	}
	_, stderr, err := p.compose(ctx, append(slices.Clone(p.files), a.overrideFile()), args...)
	for line := range strings.Lines(stderr) {
		if strings.HasPrefix(line, "Error") {
			hint = fmt.Sprintf(" (%v printed: %s)", p.tool, strings.TrimSpace(line))
		}
	}
	return hint, err
}

// conflict reports containers that have the project's name but come from other files. The tool would replace them.
func (a *agent) conflict(p *project, all []container) error {
	for _, c := range all {
		if c.Config.Labels[labelProject] == p.name && len(a.own([]container{c})) == 0 {
			return fmt.Errorf("the project name %s is already used by the container %s from %s; remove that container, or give one of the projects another directory name",
				p.name, c.Name, cmp.Or(c.Config.Labels[labelResource], c.Config.Labels[labelDir]))
		}
	}
	return nil
}
