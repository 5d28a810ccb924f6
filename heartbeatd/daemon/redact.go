package daemon

import (
	"reflect"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// This file keeps secrets and control characters out of everything that the daemon publishes.

// public returns a deep copy of a View or an Alert in which every string is redacted and printable. It walks the value
// by reflection, so a new field is covered without a change here. The original shares memory with the core and stays
// as it is.
func public[T any](secrets *redact.Set, v T) T {
	rewrite(reflect.ValueOf(&v).Elem(), func(s string) string { return secrets.Text(wording.OneLine(s)) })
	return v
}

// rewrite applies f to all exported strings in v. It copies what v points to before it changes that.
func rewrite(v reflect.Value, f func(string) string) {
	copyOf := func(old reflect.Value) reflect.Value {
		c := reflect.New(old.Type()).Elem()
		c.Set(old)
		rewrite(c, f)
		return c
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(f(v.String()))
	case reflect.Struct:
		for i := range v.NumField() {
			// The exported fields of an embedded struct can be set even if its type is not exported.
			if field := v.Field(i); field.CanSet() || field.Kind() == reflect.Struct && v.Type().Field(i).Anonymous {
				rewrite(field, f)
			}
		}
	case reflect.Slice:
		if v.Len() == 0 {
			return
		}
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			rewrite(v.Index(i), f)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			v.Set(copyOf(v.Elem()).Addr())
		}
	case reflect.Interface:
		if !v.IsNil() {
			v.Set(copyOf(v.Elem()))
		}
	case reflect.Map:
		if v.IsNil() {
			return
		}
		m := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() {
			m.SetMapIndex(copyOf(key), copyOf(value))
		}
		v.Set(m)
	}
}

// cleanEvent cleans the output of scripts and checks where it enters the core, which passes it on to the log, the status,
// alerts and peers. The vertical bar is replaced because it begins the performance data of a Nagios status line.
func cleanEvent(secrets *redact.Set, ev cluster.Event) cluster.Event {
	clean := func(s string) string { return strings.ReplaceAll(secrets.Output(wording.OneLine(s)), "|", "/") }
	switch ev := ev.(type) {
	case cluster.JobDone:
		ev.Reason = clean(ev.Reason)
		return ev
	case cluster.Answered:
		ev.Reason = clean(ev.Reason)
		return ev
	}
	return ev
}

// cleanOutput makes one short line without secrets of what a program or a server has sent.
func (d *Daemon) cleanOutput(s string) string {
	const longest = 300
	s = strings.ReplaceAll(d.secrets.Output(wording.OneLine(s)), "|", "/")
	return strings.ToValidUTF8(s[:min(len(s), longest)], "")
}
