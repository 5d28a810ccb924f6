#!/bin/sh

view() { hb_mon -j; }

start_group() { heartbeatd ResourceManager takegroup "$1"; }

restart_group() {
	heartbeatd ResourceManager givegroup "$1"
	start_group "$1"
}

fence_drill() { heartbeatd hb --ask fence-drill "$1" "$2"; }

obstacles() { heartbeatd hb --ask obstacles; }
