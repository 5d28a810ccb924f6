// Package systemd is what heartbeat has to know of systemd: which unit a word of
// haresources means ([UnitName]), where its file is ([Find]), whether an init script
// hands over to systemd ([HandsOver]), and what the words of "systemctl show" say
// about a service ([Unit]). It reads files and runs nothing.
//
// Where systemd runs a service, its word counts: the text that "systemctl status"
// prints has lines of the journal in it, and says "active (exited)" of what runs.
package systemd
