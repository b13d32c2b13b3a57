package aggregate

// heap is a binary min-heap. The zero value is empty. All calls must pass the same comparison function.
type heap[T interface{ *Row | *Value }] []T

func (h *heap[T]) push(x T, compare func(a, b T) int) {
	*h = append(*h, x)
	s := *h
	for i := len(s) - 1; i > 0 && compare(s[i], s[(i-1)/2]) < 0; i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
}

// pop removes and returns the top element. It also leaves the element in the freed slot just past the end of the slice.
func (h *heap[T]) pop(compare func(a, b T) int) T {
	s, last := *h, len(*h)-1
	s[0], s[last] = s[last], s[0]
	*h = s[:last]
	for i, child := 0, 1; child < last; i, child = child, 2*child+1 {
		if child+1 < last && compare(s[child+1], s[child]) < 0 {
			child++
		}
		if compare(s[i], s[child]) <= 0 {
			break
		}
		s[i], s[child] = s[child], s[i]
	}
	return s[last]
}
