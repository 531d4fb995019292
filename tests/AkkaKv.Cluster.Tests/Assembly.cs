// Most tests start and kill processes of their own. They run one after the other, because two cores are not enough for
// several at once.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

[assembly: Trait(Tier.Name, Tier.Ci)]
