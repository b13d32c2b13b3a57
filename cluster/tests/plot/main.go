// Command plot draws a chart for the manual from the output of BenchmarkBreadth or BenchmarkResident.
//
//	go run ./cluster/tests/plot < .docs/breadth.txt > .docs/breadth.svg
//	go run ./cluster/tests/plot < .docs/misses.txt > .docs/misses.svg
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

func main() {
	log.SetFlags(0)
	if err := run(os.Stdin, os.Stdout); err != nil {
		log.Fatal("plot: ", err)
	}
}

var errInput = errors.New("the input must be the whole output of a go test -bench Breadth or Resident that has passed")

func run(in io.Reader, out io.Writer) error {
	text, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	if !strings.Contains(string(text), "\nPASS") {
		return errInput
	}
	draw := drawBreadth
	if strings.Contains(string(text), "BenchmarkResident/") {
		draw = drawMisses
	}
	chart, err := draw(string(text))
	if err == nil {
		_, err = io.WriteString(out, chart)
	}
	return err
}

// setup is a way to run the servers, and one row of the chart.
type setup struct {
	name      string
	workloads []workload
}

type workload struct {
	name  string
	ratio float64 // Duva's CPU time divided by Redis's
}

// result matches a line with a setup, a workload and its ratio. The names need no escaping in XML.
var result = regexp.MustCompile(`(?m)^BenchmarkBreadth/([\w-]+)/([\w.-]+?)(?:-\d+)?[ \t].*[ \t](\S+) cpu/redis`)

func parse(output string) (all []setup, err error) {
	for _, line := range result.FindAllStringSubmatch(output, -1) {
		ratio, err := strconv.ParseFloat(line[3], 64)
		if err != nil || !(ratio > 0) || math.IsInf(ratio, 0) {
			return nil, fmt.Errorf("%s/%s has the ratio %s; run the benchmark again", line[1], line[2], line[3])
		}
		if all == nil || all[len(all)-1].name != line[1] {
			all = append(all, setup{name: line[1]})
		}
		s := &all[len(all)-1]
		s.workloads = append(s.workloads, workload{line[2], ratio})
	}
	if all == nil {
		return nil, errInput
	}
	return all, nil
}

// mean returns the geometric mean of the ratios.
func (s setup) mean() float64 {
	logs := 0.0
	for _, w := range s.workloads {
		logs += math.Log(w.ratio)
	}
	return math.Exp(logs / float64(len(s.workloads)))
}

func (s setup) worst() workload {
	return slices.MaxFunc(s.workloads, func(a, b workload) int { return cmp.Compare(a.ratio, b.ratio) })
}

// axis is logarithmic, and runs from one power of two to another.
type axis struct{ from, to float64 }

func axisFor(setups []setup) axis {
	a := axis{-1, 1}
	for _, s := range setups {
		for _, w := range s.workloads {
			a = axis{min(a.from, math.Floor(math.Log2(w.ratio))), max(a.to, math.Ceil(math.Log2(w.ratio)))}
		}
	}
	return a
}

// The layout, in pixels.
const (
	width       = 800
	left, right = 110, 580 // the ends of the axis
	top         = 44
	rowHeight   = 50
)

func (a axis) x(value float64) int {
	return left + int(math.Round((right-left)*(math.Log2(value)-a.from)/(a.to-a.from)))
}

// image is an SVG image that is complete except for its closing tag.
type image struct{ strings.Builder }

func newImage(height int, title string) *image {
	svg := new(image)
	fmt.Fprintf(svg, "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' ", width, height)
	svg.WriteString("font-family='sans-serif' font-size='13'>\n<rect width='100%' height='100%' fill='white'/>\n")
	svg.text(width/2, 24, "middle", title)
	return svg
}

func (svg *image) text(x, y int, anchor, content string) {
	fmt.Fprintf(svg, "<text x='%d' y='%d' text-anchor='%s'>%s</text>\n", x, y, anchor, content)
}

// bar draws a vertical line.
func (svg *image) bar(x, y, length, thickness int, colour string) {
	fmt.Fprintf(svg, "<path d='M%d %dv%d' stroke-width='%d' stroke='%s'/>\n", x, y, length, thickness, colour)
}

// ticks marks each power of two on the axis with a line and a label.
func (svg *image) ticks(a axis, bottom int, unit string) {
	for power := a.from; power <= a.to; power++ {
		value := math.Exp2(power)
		svg.bar(a.x(value), top, bottom-top, 1, "#ddd")
		svg.text(a.x(value), bottom+18, "middle", fmt.Sprint(value)+unit)
	}
}

// drawBreadth returns an SVG image with a dot for each workload.
func drawBreadth(output string) (string, error) {
	setups, err := parse(output)
	if err != nil {
		return "", err
	}
	a, bottom := axisFor(setups), top+rowHeight*len(setups)
	svg := newImage(bottom+30,
		"CPU time relative to Redis 8.8 (lower is better). Each dot is a workload, and the red bar is the mean.")
	svg.ticks(a, bottom, "")
	svg.bar(a.x(1), top, bottom-top, 1, "black")
	for row, s := range setups {
		y := top + row*rowHeight + rowHeight/2
		svg.text(left-14, y+4, "end", s.name)
		for i, w := range s.workloads {
			fmt.Fprintf(svg, "<circle cx='%d' cy='%d' r='3' fill='#2563eb' opacity='.6'>", a.x(w.ratio), y-12+i%7*4)
			fmt.Fprintf(svg, "<title>%s: %.2f</title></circle>\n", w.name, w.ratio)
		}
		svg.bar(a.x(s.mean()), y-18, 36, 3, "#dc2626")
		svg.text(right+14, y-4, "start", fmt.Sprintf("mean %.2f", s.mean()))
		svg.text(right+14, y+13, "start", fmt.Sprintf("worst %.2f (%s)", s.worst().ratio, s.worst().name))
	}
	return svg.String() + "</svg>\n", nil
}
