package hlog

import "github.com/sirupsen/logrus"

// recordField carries our record through a logrus entry.
const recordField = "hlog"

// formatter turns the record of an entry into the bytes of one destination.
type formatter func(b []byte, r *record) []byte

// Format implements logrus.Formatter. An entry without a record, or a nil
// result, writes nothing.
func (f formatter) Format(e *logrus.Entry) ([]byte, error) {
	r, ok := e.Data[recordField].(*record)
	if !ok {
		return nil, nil
	}
	return f(nil, r), nil
}

func logFileStyle(c Config) formatter   { return fileStyle(c, (*record).appendScriptLog) }
func debugFileStyle(c Config) formatter { return fileStyle(c, (*record).appendScriptDebug) }
func stderrStyle(c Config) formatter    { return lineStyle(c, (*record).appendScriptStderr) }

// scriptForm appends the line of a script; each destination has its own form for these.
type scriptForm func(*record, []byte) []byte

// lineStyle is the form of lines of text, in files and on standard error.
func lineStyle(c Config, script scriptForm) formatter {
	return func(b []byte, r *record) []byte {
		switch {
		case r.tag != "":
			return script(r, b)
		case c.SyslogMsgFmt:
			return r.appendSyslogStyle(b, c.Host)
		}
		return r.appendClassic(b)
	}
}

func fileStyle(c Config, script scriptForm) formatter {
	if c.JSON {
		return jsonStyle(c)
	}
	return lineStyle(c, script)
}

func syslogStyle(c Config) formatter {
	return func(b []byte, r *record) []byte { return r.appendDatagram(b, c.Facility) }
}

func jsonStyle(c Config) formatter {
	return func(b []byte, r *record) []byte { return r.appendJSON(b, c.Host) }
}
