package verbs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/internal/redact"
)

// This file tells the operator where hb init has left the cluster, and what remains to be done.

const nothingWritten = "No file was written, and no disk or service was changed. To continue, repeat the command."

// standing says how far the setup has come, whether the services run, and how to go on.
func (i *initializing) standing(ctx context.Context, c *provision.Cluster, s *storage.State) string {
	return describeStanding(s, func() string {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		facts, err := i.Here.Services(ctx, c.Targets())
		if err != nil {
			facts = nil
		}
		return describeServices(s, facts)
	})
}

// describeServices returns a sentence for each service. facts are those of the first node, or nil if they are unknown.
func describeServices(s *storage.State, facts []storage.ServiceFacts) (text string) {
	for n, service := range s.Job.Services {
		format := " %s is STOPPED on %s, and stays stopped until you continue or go back."
		switch {
		case facts == nil || facts[n].Kind == "":
			format = " hb init cannot tell whether %s is running on %s."
		case len(facts[n].Running) > 0:
			format = " %s is running on %s."
		case s.Progress.Stage >= storage.Released:
			format = " %s is STOPPED on %s; hb mon -1 shows whether it runs on another node."
		}
		text += fmt.Sprintf(format, redact.Word(service.Word), s.Job.Nodes[0].Name)
	}
	return text
}

func describeStanding(s *storage.State, services func() string) string {
	const again = " To continue, repeat the command or run: hb init --apply"
	intact := " The original data in " + s.Job.DirList() + " is intact."
	switch stage := s.Progress.Stage; {
	case stage == storage.Configured && s.NewFiles:
		return nothingWritten
	case stage == storage.Configured && s.Job.Disk == "":
		return "The configuration is written, but the cluster has not been started." + services() + again
	case stage == storage.Configured:
		return "The configuration is written. The disks and the service are unchanged." + again
	case stage == storage.Claimed:
		return "The mirror is not complete yet." + services() + intact + again
	case stage < storage.Released:
		return "The cluster has not been started." + services() + intact + again + "\nTo go back instead, see STARTING OVER in hb_init(8)."
	case s.Job.Disk != "":
		return "The data is on the mirror, and will not be copied again." + services() + again
	}
	return "Only the start and the check of the cluster remain." + services() + again
}

func (i *initializing) summarize(ctx context.Context, job *storage.Job) {
	v, err := i.Here.View(ctx)
	empty := err == nil && len(v.Groups) == 0
	i.Printf("The cluster is running.")
	if job.Disk != "" {
		i.Printf("The data is now on the mirror. The original is still in %s on %s, hidden while the mirror is mounted there;\n"+
			"it is stale from now on. See THE ORIGINAL DATA in hb_init(8).", job.DirList(), job.Nodes[0].Name)
	}
	for _, hint := range job.Hints() {
		i.Printf("Note: %s", hint)
	}
	switch {
	case len(job.Nodes) == 1:
		i.Printf("Next, add the second node with: hb node add HOST")
	case empty:
		i.Printf(`Next, add a service with "hb add SERVICE", or a guest with "hb add vm NAME".`)
	default:
		i.Printf("Next, test a switchover. Run on %s: hb drill -y --back", job.Nodes[1].Name)
	}
}

// diskWarning says what the manual steps would destroy. It examines the disk only if this machine is one of the nodes.
func (i *initializing) diskWarning(ctx context.Context, job *storage.Job) (text string, disk storage.Disk) {
	examine := "lsblk -f"
	if !strings.HasPrefix(job.Disk, "/dev/") {
		examine = "ls -l"
	}
	text = fmt.Sprintf("WARNING: these commands ERASE %s on both nodes. First run \"%s %[1]s\" on each node, and make sure that the disk is unused and holds nothing that you need.", job.Disk, examine)
	host := i.Here.Env().Hostname
	if !slices.Contains(job.Names(), i.Local) {
		return text, disk
	}
	disk, err := i.Here.Disk(ctx, job.Disk)
	if len(disk.Signatures) > 1 && slices.Contains(disk.Signatures, "drbd") {
		disk.Users = append(disk.Users, "it holds the data of a DRBD mirror (see STARTING OVER in hb_init(8))")
	}
	switch {
	case err != nil || disk.Size == 0:
		text += fmt.Sprintf("\nhb init could not examine %s on %s.", job.Disk, host)
		return text, storage.Disk{}
	case len(disk.Users) > 0:
		return fmt.Sprintf("WARNING: %s is in use on %s: %s.\nThe remaining commands would erase it, so they are not shown. Choose another disk, or release this one, and run hb init again.",
			job.Disk, host, strings.Join(disk.Users, ", ")), disk
	case disk.Dirty || len(disk.Signatures) > 0:
		text += fmt.Sprintf("\n%s on %s is NOT EMPTY.", job.Disk, host)
	}
	return text, disk
}

// nextSteps prints the commands that remain when only the files were written.
func (i *initializing) nextSteps(ctx context.Context, job *storage.Job) {
	if i.usual() || slices.Contains(job.Names(), i.Local) {
		if reason := i.inUse(ctx, job.Disk != ""); reason != "" {
			i.Printf("WARNING: %s. The commands for a new cluster would destroy the existing one, so they are not shown.\n%s.", reason, changeAdvice)
			return
		}
	}
	first := job.Nodes[0].Name
	systemd, warning := i.site.Systemd, ""
	var disk storage.Disk
	if job.Disk != "" {
		if warning, disk = i.diskWarning(ctx, job); len(disk.Users) > 0 {
			i.Printf("%s", warning)
			return
		}
	}
	switch {
	case !i.usual():
		i.Printf("Next, copy the files to %s on %s (drbd.conf belongs in /etc), and run these commands:", i.Dir, first)
	case systemd:
		i.Printf("Next, run \"hb init --apply\" on %s. To do the remaining steps by hand instead:", first)
	default:
		i.Printf("This machine does not run systemd, so do the remaining steps by hand:")
	}
	if warning != "" {
		i.Printf("%s", warning)
	}
	for _, command := range storage.ManualSteps(job, systemd, disk.Size) {
		where := first
		if command.Everywhere {
			where = "all nodes"
		}
		i.Printf("  %-*s %s", max(len(first), len("all nodes"))+1, where+":", redact.Text(command.Line))
	}
	for _, hint := range job.Hints() {
		i.Printf("Note: %s", hint)
	}
}
