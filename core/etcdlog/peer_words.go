package etcdlog

// peerWords say what other members do when one asks for their votes or connects to them, and what they did.
type peerWords struct{ present, past plural }

var (
	hasNewerLog = peerWords{
		plural{"{members} refuses its vote, because it has a newer log", "{members} refuse their votes, because they have newer logs"},
		plural{"{members} refused its vote, because it had a newer log", "{members} refused their votes, because they had newer logs"},
	}
	givesVote = peerWords{
		plural{"{members} gives its vote", "{members} give their votes"},
		plural{"{members} gave its vote", "{members} gave their votes"},
	}
	refusesVote = peerWords{
		plural{"{members} refuses its vote, so it has a newer log or term, or has voted for another", "{members} refuse their votes, so they have a newer log or term, or have voted for another"},
		plural{"{members} refused its vote, so it had a newer log or term, or had voted for another", "{members} refused their votes, so they had a newer log or term, or had voted for another"},
	}
	hearsLeader = peerWords{
		plural{"{members} gets the requests, but still hears a leader", "{members} get the requests, but still hear a leader"},
		plural{"{members} got the requests, but still heard a leader", "{members} got the requests, but still heard a leader"},
	}
	hasCrashed = peerWords{
		plural{"{members} has crashed", "{members} have crashed"},
		plural{"{members} had crashed", "{members} had crashed"},
	}
	wasToldToStop = peerWords{
		plural{"{members} was told to stop", "{members} were told to stop"},
		plural{"{members} was told to stop", "{members} were told to stop"},
	}
	isInOtherCluster = peerWords{
		plural{"{members} is in another cluster", "{members} are in another cluster"},
		plural{"{members} was in another cluster", "{members} were in another cluster"},
	}
	failsTLS = peerWords{
		plural{"{members} cannot be reached because TLS fails", "{members} cannot be reached because TLS fails"},
		plural{"{members} could not be reached because TLS failed", "{members} could not be reached because TLS failed"},
	}
	isLeaderlessToo = peerWords{
		plural{"{members} has no leader either, and has not answered", "{members} have no leader either, and have not answered"},
		plural{"{members} had no leader either, and had not answered", "{members} had no leader either, and had not answered"},
	}
	hasNotAnswered = peerWords{
		plural{"{members} has not answered", "{members} have not answered"},
		plural{"{members} had not answered", "{members} had not answered"},
	}
)

// failureWords are about members that cannot be reached.
var failureWords = map[failure]peerWords{
	connectRefused: {
		plural{"{members} refuses connections", "{members} refuse connections"},
		plural{"{members} refused connections", "{members} refused connections"},
	},
	timedOut: {
		plural{"{members} times out", "{members} time out"},
		plural{"{members} timed out", "{members} timed out"},
	},
	noRoute: {
		plural{"{members} has no route to it", "{members} have no route to them"},
		plural{"{members} had no route to it", "{members} had no route to them"},
	},
	noName: {
		plural{"{members} has a name that cannot be resolved", "{members} have names that cannot be resolved"},
		plural{"{members} had a name that could not be resolved", "{members} had names that could not be resolved"},
	},
	wasReset: {
		plural{"{members} resets connections", "{members} reset connections"},
		plural{"{members} reset connections", "{members} reset connections"},
	},
	endedAbruptly: {
		plural{"{members} has dropped its connections", "{members} have dropped their connections"},
		plural{"{members} had dropped its connections", "{members} had dropped their connections"},
	},
	endedInOrder: {
		plural{"{members} closes the connection", "{members} close the connection"},
		plural{"{members} closed the connection", "{members} closed the connection"},
	},
	otherFailure: {
		plural{"{members} cannot be reached", "{members} cannot be reached"},
		plural{"{members} could not be reached", "{members} could not be reached"},
	},
}
