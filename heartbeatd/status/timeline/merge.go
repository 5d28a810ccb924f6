package timeline

// Merge adds the lines of a further file. The record, the log file, the debug file and syslog have the same line each: it counts
// once, with the finest time. What one file has twice has happened twice.
func Merge(have, more []Record) []Record {
	type key struct {
		node, text string
		second     int64
	}
	unpaired := map[key][]int{}
	for i, r := range have {
		k := key{r.Node, r.Text, r.At.Unix()}
		unpaired[k] = append(unpaired[k], i)
	}
next:
	for _, r := range more {
		for _, off := range []int64{0, -1, 1} { // each writer looks at the clock by itself
			k := key{r.Node, r.Text, r.At.Unix() + off}
			if same := unpaired[k]; len(same) > 0 {
				if r.Fine && !have[same[0]].Fine || r.Decision != (Decision{}) {
					have[same[0]] = r
				}
				unpaired[k] = same[1:]
				continue next
			}
		}
		have = append(have, r)
	}
	return have
}
