// Each spec starts processes of its own, and two cores are not enough for several at once.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

[assembly: AssemblyTrait(Tier.Name, Tier.Ci)]
