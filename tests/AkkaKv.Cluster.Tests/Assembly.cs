// Most tests start and kill processes of their own. They run one after the other, because two cores are not enough for
// more than two at once, and .ci/run starts two runs.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

[assembly: Trait(Tier.Name, Tier.Ci)]
