// Each test starts and kills processes of its own. They run one after the other, because two cores are not enough for
// several at once.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly, DisableTestParallelization = true)]
