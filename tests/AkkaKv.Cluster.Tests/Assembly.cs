// Most tests start and kill processes of their own. They run one after the other, because two cores are not enough for
// several at once.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly, DisableTestParallelization = true)]

[assembly: AssemblyTrait(Tier.Name, Tier.Ci)]
