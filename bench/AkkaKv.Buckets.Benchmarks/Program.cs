using AkkaKv.Buckets.Benchmarks;

switch (args)
{
    case ["ranges", var nodes]: await RangeCost.RunAsync(int.Parse(nodes, provider: null)); return 0;
    case ["values", var directory]: await ValueCost.CompareAsync(Path.GetFullPath(directory)); return 0;
    default:
        await Console.Error.WriteLineAsync("Give \"ranges NODES\", or \"values DIRECTORY\" with the server of another build.");
        return 2;
}
