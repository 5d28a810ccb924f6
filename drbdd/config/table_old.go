package config

// OldWords say what became of the words of older versions (drbd-config 4.3, 6
// and 7).
var OldWords = []OldWord{
	// 8.0 to 8.3: section syncer, moved to disk, net and options.
	{Section: SectionSyncer, Name: "rate", Since: "0.7", Until: "8.3", To: SectionDisk, ToName: "resync-rate", Accepted: true, Meaning: "is now resync-rate in the disk section"},
	{Section: SectionSyncer, Name: "after", Since: "8.0", Until: "8.3", To: SectionDisk, ToName: "resync-after", Accepted: true, Meaning: "is now resync-after in the disk section"},
	{Section: SectionSyncer, Name: "al-extents", Since: "0.7", Until: "8.3", To: SectionDisk, ToName: "al-extents", Accepted: true, Meaning: "has moved to the disk section; the default was 127 and the range 7..3833"},
	{Section: SectionSyncer, Name: "c-plan-ahead", Since: "8.3.9", Until: "8.3", To: SectionDisk, ToName: "c-plan-ahead", Accepted: true, Meaning: "has moved to the disk section; the default was 0"},
	{Section: SectionSyncer, Name: "c-delay-target", Since: "8.3.9", Until: "8.3", To: SectionDisk, ToName: "c-delay-target", Accepted: true, Meaning: "has moved to the disk section"},
	{Section: SectionSyncer, Name: "c-fill-target", Since: "8.3.9", Until: "8.3", To: SectionDisk, ToName: "c-fill-target", Accepted: true, Meaning: "has moved to the disk section"},
	{Section: SectionSyncer, Name: "c-max-rate", Since: "8.3.9", Until: "8.3", To: SectionDisk, ToName: "c-max-rate", Accepted: true, Meaning: "has moved to the disk section"},
	{Section: SectionSyncer, Name: "c-min-rate", Since: "8.3.9", Until: "8.3", To: SectionDisk, ToName: "c-min-rate", Accepted: true, Meaning: "has moved to the disk section; the default was 4096"},
	{Section: SectionSyncer, Name: "verify-alg", Since: "8.2", Until: "8.3", To: SectionNet, ToName: "verify-alg", Accepted: true, Meaning: "has moved to the net section"},
	{Section: SectionSyncer, Name: "csums-alg", Since: "8.3", Until: "8.3", To: SectionNet, ToName: "csums-alg", Accepted: true, Meaning: "has moved to the net section"},
	{Section: SectionSyncer, Name: "use-rle", Since: "8.3.2", Until: "8.3", To: SectionNet, ToName: "use-rle", Accepted: true, Meaning: "has moved to the net section; the default was no"},
	{Section: SectionSyncer, Name: "cpu-mask", Since: "8.2", Until: "8.3", To: SectionOptions, ToName: "cpu-mask", Accepted: true, Meaning: "has moved to the options section"},
	{Section: SectionSyncer, Name: "on-no-data-accessible", Since: "8.3.9", Until: "8.3", To: SectionOptions, ToName: "on-no-data-accessible", Accepted: true, Meaning: "has moved to the options section"},

	{Section: SectionDisk, Name: "rate", Since: "8.4", Until: "8.4", To: SectionDisk, ToName: "resync-rate", Accepted: true, Meaning: "is now resync-rate"},
	{Section: SectionDisk, Name: "after", Since: "8.4", Until: "8.4", To: SectionDisk, ToName: "resync-after", Accepted: true, Meaning: "is now resync-after"},
	{Section: SectionDisk, Name: "no-disk-barrier", Since: "8.3", Until: "8.3", To: SectionDisk, ToName: "disk-barrier", Invert: true, Accepted: true, Meaning: "is now disk-barrier no"},
	{Section: SectionDisk, Name: "no-disk-flushes", Since: "8.0", Until: "8.3", To: SectionDisk, ToName: "disk-flushes", Invert: true, Accepted: true, Meaning: "is now disk-flushes no"},
	{Section: SectionDisk, Name: "no-disk-drain", Since: "8.3", Until: "8.3", To: SectionDisk, ToName: "disk-drain", Invert: true, Accepted: true, Meaning: "is now disk-drain no"},
	{Section: SectionDisk, Name: "no-md-flushes", Since: "8.0", Until: "8.3", To: SectionDisk, ToName: "md-flushes", Invert: true, Accepted: true, Meaning: "is now md-flushes no"},
	{Section: SectionNet, Name: "no-tcp-cork", Since: "8.3", Until: "8.3", To: SectionNet, ToName: "tcp-cork", Invert: true, Accepted: true, Meaning: "is now tcp-cork no"},
	{Section: SectionHandlers, Name: "outdate-peer", Since: "8.0", Until: "8.2", To: SectionHandlers, ToName: "fence-peer", Accepted: true, Meaning: "is now fence-peer"},
	{Section: SectionResource, Name: "protocol", Since: "0.7", Until: "8.3", To: SectionNet, ToName: "protocol", Accepted: true, Meaning: "has moved to the net section"},
	{Section: SectionResource, Name: "syncer", Since: "0.7", Until: "8.3", Accepted: true, Meaning: "its options have moved to the disk, net and options sections"},
	{Section: SectionResource, Name: "ignore-on", Since: "8.3", Until: "8.3", Type: Hosts, Accepted: true, Meaning: "has no effect: a host ignores every resource that has no section for it"},

	// 0.7.
	{Section: SectionResource, Name: "incon-degr-cmd", Since: "0.7", Until: "0.7", To: SectionHandlers, ToName: "pri-on-incon-degr", Meaning: "this is now the handler pri-on-incon-degr"},
	{Section: SectionSyncer, Name: "group", Since: "0.7", Until: "0.7", Type: Number, Meaning: "resources in a lower group resync first, so resync-after is set to the last resource of the next lower group"},
	{Section: SectionNet, Name: "on-disconnect", Since: "0.7", Until: "0.7", Type: Enum, Meaning: "drbdd always reconnects, so stand_alone and freeze_io have no effect; the closest equivalent of freeze_io is fencing resource-and-stonith"},
	{Section: SectionGlobal, Name: "disable-io-hints", Since: "0.7", Until: "0.7", Type: Flag, Meaning: "has no effect"},
	{Section: SectionHost, Name: "meta-index", Since: "0.7", Until: "0.7", Type: Number, Meaning: "the slot now follows the device: meta-disk DEVICE [N]"},
	{Section: SectionHost, Name: "port", Since: "0.7", Until: "0.7", Type: Number, Meaning: "the port now follows the address: address A.B.C.D:PORT"},
}

// droppedOptions are accepted with a value in every section but syncer, and
// thrown away (drbd-config 4.3).
var droppedOptions = []string{"delay-probe-volume", "delay-probe-interval", "throttle-threshold", "hold-off-threshold"}

// proxyStrays are options of syncer that drbdadm 8.4 takes for options of proxy
// (seen). Numbers among them are checked as in disk.
var proxyStrays = []string{"rate", "after", "al-extents", "c-plan-ahead", "c-delay-target", "c-fill-target", "c-max-rate", "c-min-rate",
	"verify-alg", "csums-alg", "use-rle", "cpu-mask", "on-no-data-accessible"}

// panicWord is the 0.7 value of on-io-error that no later version has
// (drbd-config 6): stop the node.
const panicWord = "panic"
