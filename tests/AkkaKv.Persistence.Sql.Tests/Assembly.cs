// Two classes at a time: their tests start clusters and database servers, but mostly wait for the timeouts of databases that are down.
[assembly: Xunit.v3.Parallelization(MaxThreads = 2)]

[assembly: Trait(Tier.Name, Tier.Ci)]
