using AkkaKv.Api;

namespace AkkaKv.Serving;

/// <summary>A transaction of another node's client. The facade makes one attempt of it.</summary>
/// <param name="Options">That attempt must begin from these.</param>
internal sealed record ForwardedProgram(ReadOnlyMemory<byte> Body, AttemptOptions Options);

/// <summary>How the attempt of a <see cref="ForwardedProgram"/> has ended.</summary>
internal enum ProgramOutcome
{
    /// <summary>It has a result for its client.</summary>
    Done,

    /// <summary>It has had no effect, and another attempt may succeed.</summary>
    Conflict,

    /// <summary>It has had no effect, and its client's node must run it.</summary>
    Declined,

    /// <summary>It may have committed.</summary>
    Unknown,
}

/// <summary>It starts on an event loop, so it must not block.</summary>
internal delegate ValueTask<(ProgramOutcome Outcome, ReadOnlyMemory<byte> Result)> ProgramRunner(ForwardedProgram program);
