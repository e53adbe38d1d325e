package evidence

import "fmt"

// LackOfRoom says that a store's disk is full, or else nearly full. Journals have these words.
func LackOfRoom(storeID uint64, isFull, ofInodes bool) string {
	switch {
	case isFull && ofInodes:
		return fmt.Sprintf("the disk of S%d is out of inodes", storeID)
	case ofInodes:
		return fmt.Sprintf("the disk of S%d is nearly out of inodes", storeID)
	case isFull:
		return fmt.Sprintf("the disk of S%d is full", storeID)
	}
	return fmt.Sprintf("the disk of S%d is nearly full", storeID)
}

// RoomIn returns what a store's worst problem says about its disk. It may say neither.
func RoomIn(storeID uint64, problem string) (isFull, hasRoom bool) {
	says := func(full bool) bool {
		return problem == LackOfRoom(storeID, full, false) || problem == LackOfRoom(storeID, full, true)
	}
	return says(true), says(false) || problem == ""
}
