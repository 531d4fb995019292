using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>The result of a load.</summary>
internal sealed record LoadSummary(
    long Acknowledged,
    long Failed,
    long Indeterminate,
    long Malformed,
    long NotAttempted,
    long Retried,
    double Seconds,
    double RatePerSecond,
    bool Interrupted,
    bool GaveUp,
    long LastLine,
    string? FailedFile,
    string? Fault)
{
    /// <summary>True when every record of the file was acknowledged.</summary>
    public bool IsComplete => !Interrupted && !GaveUp && Fault is null && Failed + Malformed + NotAttempted == 0;

    public int ExitCode =>
        Interrupted ? Shell.ExitCode.Interrupted
        : IsComplete ? Shell.ExitCode.Ok
        : Shell.ExitCode.LoadIncomplete;

    public void Print(Terminal terminal)
    {
        var output = terminal.OutText;
        output.WriteLine($"acknowledged   {Shown.Count(Acknowledged)}");
        output.WriteLine("failed         "
            + $"{Shown.Count(Failed)}{(Indeterminate > 0 ? $" (of which {Shown.Count(Indeterminate)} may have taken effect)" : "")}");
        output.WriteLine($"malformed      {Shown.Count(Malformed)}");
        if (NotAttempted > 0)
            output.WriteLine($"not attempted  {Shown.Count(NotAttempted)} that were read but not sent");
        output.WriteLine($"retries        {Shown.Count(Retried)}");
        output.WriteLine($"time           {Seconds:0.0} s, {Shown.Count((long)RatePerSecond)} records/s");
        if (FailedFile is not null)
            output.WriteLine($"{FailedFile} has the records that were not loaded, with the reasons.");
        if (Ending() is { } ending)
            terminal.Error.WriteLine($"akkakv: {ending}. The record on line {LastLine} was the last one that was read.");
    }

    private string? Ending()
    {
        if (Fault is not null)
            return $"The load ended early ({Fault.TrimEnd('.')})";
        if (GaveUp)
            return "Gave up, because the cluster stayed unreachable";
        return Interrupted ? "Interrupted" : null;
    }
}
