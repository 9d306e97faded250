module example.org/gossip-go

go 1.19
