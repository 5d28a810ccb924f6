package hbservice

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/internal/infile"
)

// This file is about Debian's layout of PostgreSQL, in which an upgrade leaves the old data beside the new. A node that has
// only the old configuration starts on the old data without any complaint.

var (
	runningCluster = regexp.MustCompile(`config_file=/etc/postgresql/([0-9.]{1,10})/`)
	startsByHand   = regexp.MustCompile(`(?m)^\s*(manual|disabled)\b`)
)

// clustersOf returns the major versions of the clusters that the resources would start on the host below root.
func clustersOf(root string, words []string) (list []services.Version) {
	confs, _ := filepath.Glob(filepath.Join(root, "etc/postgresql/*/*/postgresql.conf"))
	for _, conf := range confs {
		dir := filepath.Dir(conf)
		major := filepath.Base(filepath.Dir(dir))
		start, _ := infile.ReadRegular(dir+"/start.conf", infile.Config) // Without the file, the cluster starts.
		if slices.ContainsFunc(words, func(word string) bool {
			_, instance, named := strings.Cut(strings.TrimSuffix(word, ".service"), "@")
			return services.Find(word).Instances && (instance == major+"-"+filepath.Base(dir) || !named && !startsByHand.Match(start))
		}) {
			list = appendNew(list, services.Version{Name: services.Cluster, Number: major})
		}
	}
	return list
}

// clusterIn returns the version that the command line of a postmaster names, if it is in Debian's layout.
func clusterIn(title string) []services.Version {
	if m := runningCluster.FindStringSubmatch(title); m != nil {
		return []services.Version{{Name: services.Cluster, Number: m[1]}}
	}
	return nil
}

// newerData returns the directory MAJOR/NAME of a later version beside a data directory, unless a server uses it.
func newerData(data string, inUse []string) string {
	major := func(dir string) int {
		number, _ := strconv.Atoi(filepath.Base(filepath.Dir(dir)))
		return number
	}
	siblings, _ := filepath.Glob(filepath.Join(data, "../../[0-9]*", filepath.Base(data), "global/pg_control"))
	for _, control := range siblings {
		if dir := filepath.Dir(filepath.Dir(control)); major(data) > 0 && major(dir) > major(data) && !slices.Contains(inUse, dir) {
			return dir
		}
	}
	return ""
}
