package netio

import "duva/resp"

// keptArgument is the length up to which the arguments of a command in parts stay for importing.replied, which needs keys, options
// and deadlines.
const keptArgument = 64

// noEffect stands for a part: if it fails, so does the command that joins the parts.
var noEffect = resp.AppendCommandString(nil, "PING")

// putParts is put for a command that is too long.
func (l *lane) putParts(job laneJob, args [][]byte, parts [][][]byte) error {
	short := append([][]byte{}, args...)
	for i := 2; i < len(short); i++ {
		short[i] = short[i][:min(len(short[i]), keptArgument)]
	}
	for i, part := range parts {
		if job.standsFor = noEffect; i == len(parts)-1 {
			job.standsFor = resp.AppendCommand(nil, short...)
		}
		if err := l.put(job, part); err != nil {
			return err
		}
	}
	return nil
}
