package storage

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// Kind is what a step does.
type Kind int

// The kinds of steps. Each can be repeated.
const (
	Record Kind = iota // persist Step.Stage
	Hold
	Prepare
	Write
	Trust
	Propagate
	TestConfig
	TestWitness
	Erase
	Wipe // This is Erase for a disk that gets a full sync.
	Release
	ForceSource
	CreateMetadata
	Connect
	SkipSync
	AwaitSync
	Reopen
	Format
	Precopy // This is Copy while the services run.
	Pause   // This is StopServices, except that the first node starts its services again at the next boot.
	StopServices
	Copy
	Unchanged
	Demote
	Retire
	Start
	AwaitOK
	Check
)

var kindNames = map[Kind]string{
	Record: "record the progress", Hold: "disable heartbeat", Write: "write the configuration", Propagate: "copy the configuration",
	TestConfig: "check the configuration and the fence devices", TestWitness: "check the witness", Erase: "erase the disks",
	CreateMetadata: "create the DRBD metadata", Connect: "connect the mirror", SkipSync: "skip the initial sync",
	AwaitSync: "wait until the mirror is in sync", Reopen: "unmark the original data", Format: "create the file system",
	StopServices: "disable and stop the services", Copy: "copy the data", Demote: "unmount the mirror", Retire: "mark the original data as stale",
	Wipe: "erase the peer's disk", Release: "unmount the former volume", ForceSource: "start the initial sync",
	Precopy: "copy the data while the services run", Pause: "stop the services", Unchanged: "check that the original data is unchanged",
	Prepare: "prepare the services", Trust: "set up ssh",
	Start: "start the cluster", AwaitOK: "wait until hb mon reports OK", Check: "run hb check",
}

// String names the step in messages. Its number would change from one run to the next.
func (k Kind) String() string { return kindNames[k] }

// Step is one action, which is carried out on its nodes in their order. Only Erase runs on all of them at once.
type Step struct {
	Kind  Kind
	Nodes []int  // indexes of Job.Nodes
	Stage Stage  // for Record
	Text  string // for the operator; empty for a step that is not worth showing
}

// State is all that a decision depends on.
type State struct {
	Job      *Job
	Progress Progress
	Facts    []Facts // in the order of Job.Nodes
	NewFiles bool    // the configuration files have not been written yet
}

type steps struct {
	*State
	list []Step
}

func (s *steps) add(kind Kind, nodes []int, format string, args ...any) {
	if len(nodes) > 0 {
		s.list = append(s.list, Step{Kind: kind, Nodes: nodes, Text: fmt.Sprintf(format, args...)})
	}
}

func (s *steps) record(stage Stage) { s.list = append(s.list, Step{Kind: Record, Stage: stage}) }

// where returns the nodes whose facts match.
func (s *State) where(match func(*Facts) bool) (nodes []int) {
	for i := range s.Facts {
		if match(&s.Facts[i]) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (s *State) all() []int { return s.where(func(*Facts) bool { return true }) }

func (s *State) names(nodes []int) string {
	var names []string
	for _, n := range nodes {
		names = append(names, s.Job.Nodes[n].Name)
	}
	return strings.Join(names, " and ")
}

// Steps returns what remains to be done. It may be called only if there are no Refusals, and the steps may be
// carried out only if the operator has agreed to the Losses.
func (s *State) Steps() []Step {
	if s.Progress.Stage == Done {
		return nil
	}
	p := &steps{State: s}
	if s.Job.Adds {
		p.addition()
		return p.list
	}
	all, here := s.all(), []int{0}
	idle := s.where(func(f *Facts) bool { return !f.HeartbeatRunning })
	switch {
	case s.Progress.Stage < Released:
		p.configure()
		p.moveData()
		p.record(Released)
	case s.Job.Disk != "" && len(idle) == len(all):
		p.connect()
		p.add(AwaitSync, here, "")
	}
	units := "heartbeat"
	if s.Job.Disk != "" {
		units = "drbdd, drbd and heartbeat"
	}
	p.add(Start, all, "Enable and start %s on %s.", units, s.names(all))
	p.add(AwaitOK, all, "Wait until hb mon reports OK.")
	if len(all) == 1 {
		p.add(Check, here, "Run hb check.")
	} else {
		p.add(Check, here, "Run hb check --peer all.")
	}
	p.record(Done)
	return p.list
}

// addition adds the steps after which the group can be put into the files of the running cluster.
func (s *steps) addition() {
	switch begun := s.Progress.Stage >= Released; {
	case s.Job.InPlace() && !begun:
		s.mirrorInPlace()
		s.record(Released)
		return
	case s.Job.InPlace():
		s.connect()
		return
	case !begun:
		s.prepareServices()
		s.moveData()
		s.record(Released)
	case s.Job.Disk != "":
		s.connect()
		s.add(AwaitSync, []int{0}, "")
	}
	s.release() // A change of the original can be noticed only while its volume is mounted.
	if s.hasVolume() {
		s.add(Retire, s.all(), "")
	}
}

// hasVolume reports that the original data is on a volume of its own.
func (s *State) hasVolume() bool { return len(s.Job.Former.MountPoints()) > 0 }

func (s *steps) prepareServices() {
	var texts []string
	for _, service := range s.Facts[0].Services {
		if service.PrepareText != "" {
			texts = append(texts, service.PrepareText)
		}
	}
	if len(texts) > 0 {
		s.add(Prepare, []int{0}, "On %s, %s.", s.Job.Nodes[0].Name, strings.Join(texts, ", and "))
	}
}

// configure adds the steps that give a new cluster its files.
func (s *steps) configure() {
	all, here := s.all(), []int{0}
	// The package enables heartbeat, which would start at the next boot as soon as ha.cf exists.
	s.add(Hold, s.where(func(f *Facts) bool { return f.HeartbeatEnabled }), "Keep heartbeat from starting at boot until the setup is complete.")
	if s.NewFiles {
		s.add(Write, here, "Write the configuration files.")
	}
	s.prepareServices()
	if len(all) > 1 {
		s.add(Trust, all, "Let root on %s log in to each other with ssh keys, so that hb works on every node.", s.names(all))
	}
	s.add(Propagate, all[1:], "Copy the configuration to %s, and keep the files that it replaces.", s.names(all[1:]))
	if s.Job.Fenced {
		s.add(TestConfig, all, "Ask each fence device for its status. No node is fenced.")
	} else {
		s.add(TestConfig, all, "")
	}
	if s.Job.Witness {
		s.add(TestWitness, here, "Check that the witness answers.")
	}
}

// moveData adds the steps that stop the services and put their data on the mirror.
func (s *steps) moveData() {
	all, here := s.all(), []int{0}
	if s.Job.Disk == "" {
		s.stopServices(StopServices)
		return
	}
	if s.needsCopy() && s.Facts[0].Data.Retired {
		s.add(Reopen, here, "")
	}
	s.mirror()
	if s.needsCopy() {
		s.add(Format, here, "Create an %s file system on the mirror.", s.Job.FS())
	}
	dirs, size := s.Job.DirList()+" of "+s.names(here), s.Facts[0].Data.size()
	copyText := fmt.Sprintf("Copy %s (%s) onto the mirror, and verify the copy.", dirs, size)
	if s.needsCopy() && s.usesOriginal() {
		s.add(Precopy, here, "Copy %s (%s so far) onto the mirror while the service runs, and verify the copy.", dirs, size)
		copyText = "Copy and verify what has changed meanwhile."
	}
	s.stopServices(Pause)
	if s.needsCopy() {
		s.add(Copy, here, "%s", copyText)
		s.record(Copied)
	}
	s.add(Demote, here, "")
	s.add(AwaitSync, here, "") // The copy goes on if the replication link breaks.
	s.add(StopServices, here, "")
	if !s.Facts[0].Data.Mirrored {
		s.add(Unchanged, here, "")
	}
	if s.hasVolume() {
		return
	}
	s.add(Retire, all, "Leave the present contents of %s in place on %s, hidden by the mount and marked as stale.", s.Job.DirList(), s.names(all))
}

// mirror adds the steps after which both disks are connected and UpToDate.
func (s *steps) mirror() {
	all, here := s.all(), []int{0}
	if !s.needsErase() {
		if s.needsCopy() && s.Progress.Stage > Synced {
			s.record(Synced)
		}
		s.connect()
		s.add(AwaitSync, here, "")
		return
	}
	s.record(Claimed)
	why := ""
	if len(all) > 1 {
		why = " Two disks that read as zeroes need no initial sync."
	}
	s.add(Erase, all, "%s %s on %s.%s", s.eraseVerb(), s.Job.Disk, s.names(all), why)
	s.add(CreateMetadata, all, "Create the DRBD metadata.")
	s.connect()
	s.add(SkipSync, here, "")
	s.add(AwaitSync, here, "")
	s.record(Synced)
}

func (s *steps) connect() {
	if len(s.Facts) == 1 {
		s.add(Connect, s.all(), "Start the mirror, which has no peer yet.")
	} else {
		s.add(Connect, s.all(), "Connect the mirror.")
	}
}

func (s *steps) stopServices(kind Kind) {
	if len(s.Job.Services) == 0 {
		return
	}
	var words, running []string
	for _, service := range s.Job.Services {
		words = append(words, redact.Word(service.Word))
	}
	for i, f := range s.Facts {
		var units []string
		for _, service := range f.Services {
			units = append(units, slices.DeleteFunc(slices.Clone(service.Running), func(unit string) bool { return slices.Contains(units, unit) })...)
		}
		if len(units) > 0 {
			running = append(running, strings.Join(units, ", ")+" on "+s.Job.Nodes[i].Name)
		}
	}
	text := "Disable " + strings.Join(words, ", ") + " at boot on " + s.names(s.all()) + "."
	if len(running) > 0 {
		text += " STOP " + strings.Join(running, "; ") + ". Clients have no service until the cluster has started it."
	}
	nodes := s.all()
	slices.Reverse(nodes) // The outage begins with the first node.
	s.add(kind, nodes, "%s", text)
}

func (s *State) needsErase() bool {
	return s.Job.Disk != "" && s.Progress.Stage < Released &&
		(s.Progress.Stage < Synced || len(s.where(func(f *Facts) bool { return !f.Disk.hasMetadata() })) > 0)
}

func (s *State) needsCopy() bool {
	return s.Job.Disk != "" && s.Progress.Stage < Released && !s.Job.InPlace() &&
		(s.Progress.Stage < Copied || s.needsErase() || s.originalChanged() || s.usesOriginal() || s.Facts[0].Disk.UUID != s.Progress.UUID)
}

func (s *State) originalChanged() bool {
	d := &s.Facts[0].Data
	return !d.Mirrored && !d.Unmounted && !s.Job.InPlace() && d.Fingerprint != s.Progress.Original
}

// usesOriginal reports that a service runs on the original data, which it may change when it stops.
func (s *State) usesOriginal() bool {
	for i, service := range s.Facts[0].Services {
		if s.Job.Services[i].OnMirror && len(service.Running) > 0 {
			return !s.Facts[0].Data.Mirrored
		}
	}
	return false
}

func (d *Disk) hasMetadata() bool { return slices.Contains(d.Signatures, "drbd") }

func (d *Data) size() string {
	if d.Files == 0 {
		return "empty"
	}
	return wording.Size(d.Bytes)
}
