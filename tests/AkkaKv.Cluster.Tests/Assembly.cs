// Each test starts and kills processes of its own, and waits for them most of the time. Two cores are enough for two tests at once.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
