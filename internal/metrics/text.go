package metrics

import (
	"fmt"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// Family is a metric that a program serves. Its documentation and its tests read the same table.
type Family struct {
	Name   string
	Type   string // gauge, counter, histogram
	Help   string
	Labels []string
}

// Text collects samples.
type Text struct {
	families []Family
	index    map[string]int         // by name
	samples  [][]*dto.Metric        // of each family
	seen     map[string]*dto.Metric // by name and labels
}

// New begins a text with the families of a table.
func New(table []Family) *Text {
	t := &Text{families: table, index: make(map[string]int, len(table)), samples: make([][]*dto.Metric, len(table)), seen: map[string]*dto.Metric{}}
	for i, f := range table {
		t.index[f.Name] = i
	}
	return t
}

// Add takes the value of a metric; labels are the values of its labels. If the same labels come twice, the larger value
// counts: who reads the text refuses all of it otherwise.
func (t *Text) Add(name string, value float64, labels ...string) {
	m := t.sample(name, labels)
	if m.Gauge != nil {
		value = max(value, m.Gauge.GetValue())
	}
	m.Gauge, m.Counter = &dto.Gauge{Value: &value}, &dto.Counter{Value: &value} // The encoder takes the one of the family's type.
}

// Is adds 1 if a condition holds, else 0.
func (t *Text) Is(name string, holds bool, labels ...string) {
	v := 0.0
	if holds {
		v = 1
	}
	t.Add(name, v, labels...)
}

// Histogram adds counts: counts[i] is how many values were at most bounds[i], and more than the bound before; one count
// more is for those above all bounds.
func (t *Text) Histogram(name string, bounds []float64, counts []uint64, sum float64, labels ...string) {
	h, total := &dto.Histogram{SampleSum: &sum}, uint64(0)
	for i, bound := range bounds {
		total += counts[i]
		h.Bucket = append(h.Bucket, &dto.Bucket{UpperBound: &bound, CumulativeCount: new(total)})
	}
	h.SampleCount = new(total + counts[len(bounds)])
	t.sample(name, labels).Histogram = h
}

// sample finds or adds the sample that has these label values.
func (t *Text) sample(name string, values []string) *dto.Metric {
	i, ok := t.index[name]
	if !ok || len(values) != len(t.families[i].Labels) {
		panic(fmt.Sprintf("metrics: %s with %d labels is not in the table", name, len(values)))
	}
	m, key := new(dto.Metric), name
	for at, value := range values {
		value = strings.ToValidUTF8(value, "\uFFFD")
		m.Label = append(m.Label, &dto.LabelPair{Name: &t.families[i].Labels[at], Value: &value})
		key += "\xff" + value
	}
	if t.seen[key] == nil {
		t.seen[key] = m
		t.samples[i] = append(t.samples[i], m)
	}
	return t.seen[key]
}

// String is the text, in the order of the table; what has no sample is left out.
func (t *Text) String() string {
	var b strings.Builder
	for i, f := range t.families {
		if len(t.samples[i]) == 0 {
			continue
		}
		kind := dto.MetricType(dto.MetricType_value[strings.ToUpper(f.Type)])
		if _, err := expfmt.MetricFamilyToText(&b, &dto.MetricFamily{Name: &f.Name, Help: &f.Help, Type: &kind, Metric: t.samples[i]}); err != nil {
			panic(err) // A sample does not have the type that the table gives it.
		}
	}
	return b.String()
}
