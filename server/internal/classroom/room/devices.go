package room

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"

	"raftplay/server/internal/classroom/clusters"
)

// device is what a room knows of a student's browser: all pages that present the same token. It gets its id from the server,
// so that it cannot invent others.
type device struct {
	id string
	// name is friendly, and own is what its user has typed.
	name, own string
	address   string
	pages     []*Page
}

// Join makes c a page of the device that a token belongs to, or else of a new one.
func (g *Registry) Join(c *Page, code, token string) error {
	r, limits := g.Find(code), &g.cfg.Limits
	if r == nil {
		return ErrWrongCode
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id, known := r.verify(token)
	d := r.devices[id]
	switch {
	case r.ended || r.isOpening:
		return ErrWrongCode
	case r.single[c.address] && r.perAddress()[c.address] > 0 && (d == nil || len(d.pages) == 0):
		return errSingle
	case r.rules.Closed && !known:
		return errClosed
	case d != nil && len(d.pages) >= limits.ConnectionsPerDeviceMax:
		return errManyTabs
	case d == nil && !r.makePlace(limits.DevicesMax, c.address):
		return clusters.ErrFull
	case d == nil:
		d = &device{id: id}
		d.name = friendlyName(id, r.hasName)
		r.devices[id] = d
	}
	d.address, d.pages = c.address, append(d.pages, c)
	c.Room, c.device = r, d
	inform(r.teachers...)
	c.HasNews.Notify()
	return nil
}

// verify returns the id in a device's token, or a new one if this room has not made the token.
func (r *Room) verify(token string) (id string, known bool) {
	if len(token) > 32 && subtle.ConstantTimeCompare([]byte(token), []byte(r.token(token[:32]))) == 1 {
		return token[:32], true
	}
	return clusters.NewDeviceID(), false
}

// Device returns the ID and the name of the device that a token belongs to, and how many of its pages are connected: none if the room does
// not know it.
func (r *Room) Device(token string) (id, name string, pages int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if id, known := r.verify(token); known && r.devices[id] != nil {
		return id, r.shownName(r.devices[id]), len(r.devices[id].pages)
	}
	return "", "", 0
}

// token proves that a device got its id from this room, also to a server that was restarted.
func (r *Room) token(id string) string {
	mac := hmac.New(sha256.New, []byte(r.secret))
	mac.Write([]byte(id))
	return id + hex.EncodeToString(mac.Sum(nil)[:16])
}

func (r *Room) hasName(name string) bool {
	for _, d := range r.devices {
		if d.name == name || d.own == name {
			return true
		}
	}
	return false
}

// makePlace reports whether there is room for another device. In a full room, it takes the place of one that has left, or of one in a crowd.
// It prefers one that has left without a vote in the open poll, which would be lost.
func (r *Room) makePlace(devicesMax int, address string) bool {
	if len(r.devices) < devicesMax {
		return true
	}
	crowded, _ := r.crowd()
	var replaced *device
	for _, d := range r.devices {
		if len(d.pages) == 0 || crowded != "" && crowded != address && d.address == crowded {
			replaced = d
		}
		if len(d.pages) == 0 && !r.hasOpenVote(d) {
			break
		}
	}
	if replaced != nil {
		r.remove(replaced, clusters.ErrFull)
	}
	return replaced != nil
}

func (r *Room) hasOpenVote(d *device) bool {
	return r.poll != nil && r.poll.Open && r.poll.choiceOf(d.id) != 0
}

func (r *Room) remove(d *device, reason error) {
	delete(r.devices, d.id)
	r.Clusters.Remove(d.id)
	// With several servers, a device that has left may be connected to another one.
	if r.hasOpenVote(d) && (len(d.pages) > 0 || r.shared == nil) {
		r.cast(d, 0)
	}
	for _, c := range d.pages {
		c.end(reason)
	}
}

// connected returns how many devices are connected, and perAddress how many at each address.
func (r *Room) connected() (devices int) {
	for _, n := range r.perAddress() {
		devices += n
	}
	return devices
}

func (r *Room) perAddress() map[string]int {
	count := map[string]int{}
	for _, d := range r.devices {
		if len(d.pages) > 0 {
			count[d.address]++
		}
	}
	return count
}

// crowd returns the address with the most devices, if addresses say something about who is who: most of them have a single device, and this one
// many.
func (r *Room) crowd() (address string, devices int) {
	alone := 0
	perAddress := r.perAddress()
	for a, n := range perAddress {
		if n == 1 {
			alone++
		}
		if n > devices {
			address, devices = a, n
		}
	}
	if devices < crowdMin || alone < crowdMin || alone <= len(perAddress)/2 {
		return "", 0
	}
	return address, devices
}

// removeCrowd removes the devices that crowd has found. One of them can join again.
func (r *Room) removeCrowd() {
	address, _ := r.crowd()
	if address == "" {
		return
	}
	r.allowOnlyOne(address)
	for _, d := range r.devices {
		if d.address == address {
			r.remove(d, errSingle)
		}
	}
	inform(r.teachers...)
}

// allowOnlyOne admits a device at an address only while no other one is connected from there.
func (r *Room) allowOnlyOne(address string) {
	if !r.single[address] {
		r.single[address] = true
		r.singleEdition = r.nextEdition()
	}
}

// Rename gives a student's device the name that its user has typed, if the teacher allows that.
func (c *Page) Rename(name string) {
	r, d := c.Room, c.device
	r.mu.Lock()
	defer r.mu.Unlock()
	if name = plainText(name, ownNameRunes); !r.rules.OwnNames || name == "" || name != d.name && r.hasName(name) {
		return
	}
	d.own = name
	inform(d.pages...)
	r.Clusters.Rename(map[string]string{d.id: r.shownName(d)})
}

// namesChanged is called when the teacher has allowed or forbidden own names.
func (r *Room) namesChanged() {
	r.informAll()
	names := map[string]string{}
	for id, d := range r.devices {
		names[id] = r.shownName(d)
	}
	r.Clusters.Rename(names)
}

// shownName is what others see.
func (r *Room) shownName(d *device) string {
	if r.rules.OwnNames && d.own != "" {
		return d.own
	}
	return d.name
}
