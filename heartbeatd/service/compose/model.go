package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// defaultGrace is the stop_grace_period of the Compose specification.
const defaultGrace = 10 * time.Second

// model is what we read of a project after the Compose tool has merged its files and expanded its variables.
type model struct {
	Name     string
	Include  any // only in a file that has not been merged
	Services map[string]definition
}

// definition is a service in a Compose file. Members of the type any may be a list or a mapping.
type definition struct {
	Image     string
	Restart   string
	Scale     string
	Profiles  []string
	Labels    any
	DependsOn any    `yaml:"depends_on"`
	Grace     string `yaml:"stop_grace_period"`
	Deploy    struct {
		Replicas      string
		RestartPolicy map[string]any `yaml:"restart_policy"`
	}
}

// service is what the cluster expects of an enabled service.
type service struct {
	Name     string
	Image    string // empty if the service is built and has no image name
	Replicas int
	OneShot  bool // it runs to completion
	Awaited  bool // another service waits until it is healthy or has completed
	Retry    bool // its file has a restart policy, so it may rely on being started again until its dependencies are ready
	Depth    int  // the length of its longest chain of dependencies; the deepest services stop first
	Grace    time.Duration
}

func parseModel(data []byte) (*model, error) {
	var m model
	if err := yaml.Unmarshal(data, &m); err != nil {
		return nil, err
	}
	return &m, nil
}

func splitProfiles(setting string) []string {
	return strings.FieldsFunc(setting, func(r rune) bool { return r == ',' || r == ' ' })
}

// enabled returns the services that the profiles select, in the order of their names.
func (m *model) enabled(profiles string) ([]service, error) {
	active := splitProfiles(profiles)
	selects := func(profile string) bool { return slices.Contains(active, profile) || slices.Contains(active, "*") }
	depths := m.depths()
	var list []service
	for _, name := range slices.Sorted(maps.Keys(m.Services)) {
		d := m.Services[name]
		if len(d.Profiles) > 0 && !slices.ContainsFunc(d.Profiles, selects) {
			continue
		}
		s := service{Name: name, Image: d.Image, OneShot: m.oneShot(name), Retry: d.restarts(), Depth: depths[name]}
		s.Awaited = m.awaits(name, "service_healthy") || m.awaits(name, "service_completed_successfully")
		var err error
		if s.Replicas, err = strconv.Atoi(cmp.Or(d.Scale, d.Deploy.Replicas, "1")); err != nil || s.Replicas < 0 {
			return nil, fmt.Errorf("service %s: the number of replicas must be a whole number", name)
		}
		if s.Grace, err = time.ParseDuration(cmp.Or(d.Grace, defaultGrace.String())); err != nil || s.Grace < 0 {
			return nil, fmt.Errorf("service %s: stop_grace_period %q is not a duration such as 1m30s", name, d.Grace)
		}
		list = append(list, s)
	}
	if !slices.ContainsFunc(list, func(s service) bool { return s.Replicas > 0 }) {
		return nil, errors.New("the project has no enabled service; if its services have profiles, set COMPOSE_PROFILES in .env")
	}
	return list, nil
}

func (d definition) restarts() bool {
	if policy := d.Deploy.RestartPolicy; policy != nil {
		return policy["condition"] != "none"
	}
	return d.Restart != "" && d.Restart != "no"
}

// oneShot reports whether the project says that a service runs to completion. The exit code 0 alone is no proof,
// because a server also exits with 0 when it is shut down.
func (m *model) oneShot(name string) bool {
	return fmt.Sprint(mapping(m.Services[name].Labels)[labelOneShot]) == "true" || m.awaits(name, "service_completed_successfully")
}

// awaits reports whether any service depends on the named one with the condition.
func (m *model) awaits(name, condition string) bool {
	for _, d := range m.Services {
		if mapping(mapping(d.DependsOn)[name])["condition"] == condition {
			return true
		}
	}
	return false
}

// depths returns the length of the longest chain of dependencies of each service. It ends even if they form a cycle.
func (m *model) depths() map[string]int {
	depths := map[string]int{}
	for range m.Services {
		for name, d := range m.Services {
			for dependency := range mapping(d.DependsOn) {
				depths[name] = max(depths[name], depths[dependency]+1)
			}
		}
	}
	return depths
}

// mapping converts a list of NAME or NAME=VALUE to a mapping.
func mapping(v any) map[string]any {
	if m, ok := v.(map[string]any); ok {
		return m
	}
	m := map[string]any{}
	list, _ := v.([]any) // Anything else is empty.
	for _, item := range list {
		name, value, _ := strings.Cut(fmt.Sprint(item), "=")
		m[name] = value
	}
	return m
}

// override returns the Compose file that a start adds to those of the project. It turns off the restart policies,
// labels the containers, and keeps the tool from asking a registry for the images that are present.
// With noWait, a service does not wait for the health or completion of its dependencies.
func (m *model) override(path string, present map[string]string, noWait bool) any {
	services := map[string]any{}
	for name, d := range m.Services {
		s := map[string]any{"restart": "no", "labels": map[string]string{labelResource: strings.ReplaceAll(path, "$", "$$")}}
		if d.Deploy.RestartPolicy != nil {
			s["deploy"] = map[string]any{"restart_policy": map[string]any{"condition": "none", "max_attempts": 0}}
		}
		if present[d.Image] != "" {
			s["pull_policy"] = "never"
		}
		if noWait {
			dependencies := map[string]any{}
			for dependency := range mapping(d.DependsOn) {
				dependencies[dependency] = map[string]string{"condition": "service_started"}
			}
			s["depends_on"] = dependencies
		}
		services[name] = s
	}
	return map[string]any{"services": services}
}
