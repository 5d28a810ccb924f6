package audit

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// service is a resource that runs a program, as opposed to an address or a disk.
type service struct {
	entry
	unit     Unit              // nil if the resource is not a unit of a running systemd
	custom   bool              // a script in resource.d or an OCF agent runs it
	stock    *services.Service // nil if it is not in the table
	instance string
}

func (a *audit) services() (list []service) {
	for _, e := range a.entries() {
		if e.Spec().RunsProgram() {
			list = append(list, a.service(e))
		}
	}
	return list
}

func (a *audit) service(e entry) service {
	spec := e.Spec()
	s := service{entry: e, stock: services.Find(cmp.Or(spec.StockUnit, spec.Name))}
	// A link in resource.d to an init script is the stock service.
	script := a.ConfDir + "/" + config.ResourceDirName + "/" + e.Script
	s.custom = spec.IsOCF() || a.exists(script) && !within(a.resolve(script).path, a.resolve(systemd.InitDir).path)
	if unit := systemd.UnitName(e.Script, e.Args); unit != "" && !s.custom {
		_, s.instance, _ = strings.Cut(strings.TrimSuffix(unit, ".service"), "@")
		if s.unit = a.loaded(unit); s.unit == nil && s.stock != nil { // An alias disappears when its unit is disabled.
			s.unit = a.loaded(strings.Replace(unit, spec.Name, s.stock.Units[0], 1))
		}
		s.unit = a.withEnvironmentFiles(s.unit)
	}
	return s
}

// withEnvironmentFiles returns a copy of a unit whose Environment includes the variables of its files, which take precedence.
func (a *audit) withEnvironmentFiles(u Unit) Unit {
	u = maps.Clone(u)
	for _, file := range u.list("EnvironmentFiles") {
		if !path.IsAbs(file) { // Each file is followed by its flags.
			continue
		}
		text, _ := a.read(file)
		for line := range strings.Lines(text) {
			if assignment := strings.Join(splitWords(line), " "); !strings.Contains(assignment, `"`) {
				u["Environment"] += ` "` + assignment + `"`
			}
		}
	}
	return u
}

// is reports whether the service is the one of this row, and is started as its package does it.
func (s service) is(name string) bool { return s.stock != nil && s.stock.Name == name && !s.custom }

// Unit holds the properties that "systemctl show" prints.
type Unit map[string]string

// unitProperties are those that the audit reads.
const unitProperties = "Id,LoadState,ActiveState,UnitFileState,WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy,ConsistsOf," +
	"StateDirectory,DynamicUser,ControlGroup,Environment,EnvironmentFiles,ExecStart,What,Where,MainPID,FreezerState,FragmentPath,DropInPaths,Persistent," +
	"SubState,TimersCalendar,TimersMonotonic,SourcePath,User,WorkingDirectory,ConfigurationDirectory,ReadWritePaths"

// loaded returns a unit, or nil if systemd does not run or cannot load the unit.
func (a *audit) loaded(name string) Unit {
	if a.Show == nil {
		return nil
	}
	if u := a.Show(name); u["LoadState"] == "loaded" {
		return u
	}
	return nil
}

func (u Unit) list(properties ...string) (words []string) {
	for _, p := range properties {
		words = append(words, strings.Fields(u[p])...)
	}
	return words
}

func (u Unit) enabled() bool { return u["UnitFileState"] == "enabled" }

// command returns the words of ExecStart, with the variables of Environment expanded.
func (u Unit) command() (words []string) {
	_, argv, _ := strings.Cut(u["ExecStart"], "argv[]=")
	argv, _, _ = strings.Cut(argv, " ; ")
	for word := range strings.FieldsSeq(argv) {
		if name, ok := strings.CutPrefix(word, "$"); ok {
			words = append(words, strings.Fields(u.variable(strings.Trim(name, "{}")))...)
		} else {
			words = append(words, word)
		}
	}
	return words
}

// option returns the word after an option of the unit's command, or "".
func (u Unit) option(name string) string {
	words := u.command()
	if i := slices.Index(words, name); i >= 0 && i+1 < len(words) {
		return words[i+1]
	}
	return ""
}

func (u Unit) variable(name string) string {
	return lastWithPrefix(splitWords(u["Environment"]), name+"=")
}

// lastWithPrefix returns the rest of the last word that begins with prefix.
func lastWithPrefix(words []string, prefix string) (value string) {
	for _, w := range words {
		if v, ok := strings.CutPrefix(w, prefix); ok {
			value = v
		}
	}
	return value
}
