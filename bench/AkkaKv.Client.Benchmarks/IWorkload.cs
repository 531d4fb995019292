namespace AkkaKv.Client.Benchmarks;

/// <summary>The client's side of a script.</summary>
internal interface IWorkload : IDisposable
{
    Task<object> RunAsync(string command, int number);
}
