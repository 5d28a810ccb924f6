package fence

import (
	"fmt"
	"strings"
	"testing"
)

func TestIPMIPasswordIsNoArgument(t *testing.T) {
	for _, c := range []struct {
		agent  string
		params []Param
		want   string
	}{
		{"fence_ipmilan", []Param{{"password", "a b"}}, "[{password in-the-environment} {ipmitool_path /helper}] [IPMITOOL_PASSWORD=a b]"},
		{"fence_idrac", []Param{{"passwd", "x"}}, "[{passwd in-the-environment} {ipmitool_path /helper}] [IPMITOOL_PASSWORD=x]"},
		{"fence_ipmilan", []Param{{"password", ""}}, "[{password }] []"},
		{"fence_ipmilan", []Param{{"password", "x"}, {"use_sudo", "1"}}, "[{password x} {use_sudo 1}] []"},
		{"fence_apc", []Param{{"password", "x"}}, "[{password x}] []"},
	} {
		before := fmt.Sprint(c.params)
		d, env := Device{Type: c.agent, Params: c.params}.WithIPMIHelper("/helper")
		if got := fmt.Sprint(d.Params, env); got != c.want || fmt.Sprint(c.params) != before {
			t.Errorf("%s %s: got %s, and the original is now %v", c.agent, before, got, c.params)
		}
	}
	if got := strings.Join(IPMIToolCommand(strings.Fields("-U admin -P in-the-environment -C 3")), " "); got != IPMITool+" -U admin -E -C 3" {
		t.Errorf("the helper runs %s", got)
	}
}
