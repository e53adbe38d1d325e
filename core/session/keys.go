package session

import sessionpb "raftplay/core/pb/sessionpb/v1"

// getKeys reads a page of keys. Pending events stay pending, so that the viewer's position does not change; the page names its own.
func (s *Session) getKeys(query *sessionpb.GetKeys) error {
	page, err := s.world.KeyPage(query)
	s.result.Result = &sessionpb.Reply_Keys{Keys: page}
	return err
}
