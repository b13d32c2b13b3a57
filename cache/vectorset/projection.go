package vectorset

import (
	"math"
	"math/bits"
)

// maxMatrix limits the entries of a projection's matrix, which a file for Redis has in one string of float32s.
const maxMatrix = 1 << 25

// maxSummed is the size of the largest standard matrix that project multiplies entry by entry. That is how Redis does
// it, so short vectors of round numbers, whose components often tie, get exactly the same bytes as there.
const maxSummed = 1 << 13

// standardEntry returns an entry of the matrix that REDUCE creates, which is part of a scaled Hadamard matrix.
func standardEntry(row, column int, scale float32) float32 {
	return scale * float32(1-2*(bits.OnesCount(uint(row&column))&1))
}

func (h *header) standardScale() float32 { return float32(1 / math.Sqrt(float64(h.inputDim))) }

// standardRow fills dst with a row of the standard matrix.
func (h *header) standardRow(dst []float32, row int) {
	scale := h.standardScale()
	for column := range dst {
		dst[column] = standardEntry(row, column, scale)
	}
}

func (s *set) storedRow(row int) []byte {
	b, _ := s.m.Get(rowKeys+uint64(row), nil)
	return b
}

// projectionRoom returns the number of floats that project needs as working memory.
func (h *header) projectionRoom() int { return 2 * h.inputDim }

// projectionWork returns the cost of project, in the units of module.Pause.
func (h *header) projectionWork() int {
	if h.ownMatrix {
		return h.dim * h.inputDim / 50
	}
	return h.inputDim / 5
}

// project multiplies v by the set's matrix, and returns the result in room.
func (s *set) project(room, v []float32) []float32 {
	if !s.ownMatrix && s.dim*s.inputDim > maxSummed {
		return s.transform(room, v)
	}
	result, row := room[:s.dim], room[s.dim:][:s.inputDim]
	for i := range result {
		if s.ownMatrix {
			row = floats(s.storedRow(i))
		} else {
			s.standardRow(row, i)
		}
		sum := float32(0)
		for j, x := range v {
			sum += float32(row[j] * x)
		}
		result[i] = sum
	}
	return result
}

// transform is project for the standard matrix, as a fast Walsh-Hadamard transform. The first 2^k rows of that matrix
// repeat every 2^k columns, so v is first folded to that length.
func (s *set) transform(room, v []float32) []float32 {
	folded, scale := room[:1<<bits.Len(uint(s.dim-1))], s.standardScale()
	clear(folded)
	for j, x := range v {
		folded[j&(len(folded)-1)] += float32(x * scale)
	}
	for half := 1; half < len(folded); half *= 2 {
		for at := 0; at < len(folded); at += 2 * half {
			for j := at; j < at+half; j++ {
				folded[j], folded[j+half] = folded[j]+folded[j+half], folded[j]-folded[j+half]
			}
		}
	}
	return folded[:s.dim]
}
