package chunksum

// Copy is a chunk as one node has read it. In all masks, bit n stands for block n of the chunk.
type Copy struct {
	Hashes     [Blocks]Sum // zero for blocks beyond the end of the device
	Unreadable uint64
	// Stored is the checksum on which both disks once agreed. It is zero if there is none, or the chunk was written since.
	Stored Sum
}

// Sum returns the checksum of n blocks of the chunk.
func (c *Copy) Sum(first, n uint64) (sum Sum) {
	for _, hash := range c.Hashes[first:][:n] {
		sum.xor(hash)
	}
	return sum
}

// Verdict is the result of comparing two copies. Each block is in exactly one of the masks.
type Verdict struct {
	Equal             uint64
	BadHere, BadThere uint64 // only the other copy is readable, or only the other copy matches the checksum
	Undecided         uint64 // the copies differ, and nothing shows which is right
	Unreadable        uint64 // on both disks

	Agreed  Sum  // the checksum of the chunk if all blocks are equal, otherwise zero
	Proven  bool // the blocks that are not bad match the checksum together
	Changed bool // the copies are equal, but do not match the stored checksum
}

// Judge compares two copies. With the arguments exchanged it gives the mirrored verdict, so both nodes decide alike.
// It only finds the copy that matches the checksum. Repair.Refusal decides whether the other copy may be replaced.
func Judge(here, there *Copy) Verdict {
	v := Verdict{
		Unreadable: here.Unreadable & there.Unreadable,
		BadHere:    here.Unreadable &^ there.Unreadable, BadThere: there.Unreadable &^ here.Unreadable,
	}
	var sum Sum // of the local copy, with the peer's blocks in place of unreadable ones
	var choices []choice
	for i, hash := range here.Hashes {
		block := uint64(1) << i
		if here.Unreadable&block != 0 {
			hash = there.Hashes[i]
		}
		sum.xor(hash)
		switch {
		case (here.Unreadable|there.Unreadable)&block != 0:
		case hash == there.Hashes[i]:
			v.Equal |= block
		default:
			v.Undecided |= block
			hash.xor(there.Hashes[i])
			choices = append(choices, choice{hash, block})
		}
	}
	stored, known := storedSum(here.Stored, there.Stored)
	if ^v.Equal == 0 {
		v.Agreed, v.Changed = sum, known && stored != sum
	} else if known && v.Unreadable == 0 {
		sum.xor(stored)
		if fromPeer, ok := solve(choices, sum); ok {
			v.BadHere, v.BadThere, v.Undecided = v.BadHere|fromPeer, v.BadThere|v.Undecided&^fromPeer, 0
			v.Proven = true
		}
	}
	return v
}

// storedSum returns the checksum of either node, unless they contradict each other.
func storedSum(a, b Sum) (sum Sum, known bool) {
	if a == (Sum{}) {
		return b, b != Sum{}
	}
	return a, a == b || b == Sum{}
}

// choice is the change of the checksum that results from taking the peer's copy of some blocks.
type choice struct {
	change Sum
	blocks uint64
}

// solve returns the only combination of choices that gives the wanted change, by Gaussian elimination. At most 64
// choices face 128 bits, so a wrong combination matches with a probability of at most 2^-64.
func solve(choices []choice, wanted Sum) (blocks uint64, ok bool) {
	var basis [SumSize * 8]choice // by the first bit that is set in the change
	reduce := func(c choice) (rest choice, firstBit int) {
		for bit := range basis {
			if c.change[bit/8]>>(bit%8)&1 == 0 {
				continue
			}
			if basis[bit].blocks == 0 {
				return c, bit
			}
			c.change.xor(basis[bit].change)
			c.blocks ^= basis[bit].blocks
		}
		return c, -1
	}
	for _, c := range choices {
		rest, bit := reduce(c)
		if bit < 0 {
			return 0, false
		}
		basis[bit] = rest
	}
	rest, bit := reduce(choice{change: wanted})
	return rest.blocks, bit < 0
}
