using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The decoded state of a register. The requests of one entry share its encoding.</summary>
/// <param name="Content">Null for that of a newer release.</param>
/// <param name="Ballot">No key and no lease in it has a later version; 0 for a register that was never written, or was reaped.</param>
/// <param name="LogBallot">As <see cref="RegisterState.LogBallot"/>.</param>
internal sealed record RegisterVersion(RegisterContent? Content, ulong Ballot, ulong LogBallot, long WrittenAtMillis)
{
    public static RegisterVersion Of(SiblingSet set)
    {
        var state = RegisterState.Of(set);

        // A proposer of an earlier release may have used any ballot of its round.
        ulong round = state is { LogBallot: 0, Promised: > 0 } ? state.Promised + 1 : state.Promised;
        ulong ballot = Math.Max(state.Accepted, RegisterState.StartOf(round));
        return new(state.Decode(), ballot, state.LogBallot, state.Value.WrittenAtMillis);
    }

    public SiblingSet ToSet() => new RegisterState(RegisterState.RoundOf(Ballot), Ballot, Content!.ToValue(WrittenAtMillis))
    {
        Entries = Content.Tree.Entries,
        LogBallot = LogBallot,
    }.ToSet();
}
