using System.Globalization;
using AkkaKv.Benchmarks;
using BenchmarkDotNet.Running;

switch (args)
{
    case ["ids-rate"]: IdRate.Run(); return;
    case ["store-space"]: StoreSpace.Run(); return;
    case ["store-opening", ..]: StoreOpening.Run(keys: Number(1, 5_000_000), objectBytes: Number(2, 100)); return;
    case ["store-engines", ..]: new StoreComparison(keys: Number(1, 500_000), valueBytes: Number(2, 1024)).Run(Number(3, 3)); return;
}

// Short jobs by default: they show changes. `-- --filter '*' --job medium` gives reliable figures.
string[] filtered = args.Length > 0 ? args : ["--filter", "*"];
string[] chosen = filtered.Contains("--job") || filtered.Contains("--list") ? filtered : [.. filtered, "--job", "short"];
BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(chosen);

int Number(int place, int usual) => place < args.Length ? int.Parse(args[place], CultureInfo.InvariantCulture) : usual;
