// A module of its own, so that these programs cannot use what is internal to raftplay.
module promised

go 1.27.0
