// Package machine adapts the process to the machine on which it runs. It sets the pace of the garbage collector and the number of
// processors, and reads figures and limits of the operating system. If the system does not show a figure, it is 0.
// It also finds the directory of a systemd service, and takes over the volume of a container.
package machine
