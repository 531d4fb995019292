// Two classes at a time: their tests start clusters and database servers, but mostly wait for the timeouts of databases that are down.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerClass, MaxParallelThreads = 2)]

[assembly: AssemblyTrait(Tier.Name, Tier.Ci)]
