using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>The votes of the owners on one request. Sets of owners are masks of their ranks. The default has no votes.</summary>
/// <remarks>Invariant: a grant is final. It counts also if its owner refuses a repetition of the request, or becomes unreachable.</remarks>
[StructLayout(LayoutKind.Auto)]
internal struct VoteTally
{
    private uint _refused;

    public uint Granted { get; private set; }

    public void Grant(int rank) => Granted |= MaskOf(rank);

    public void Refuse(int rank) => _refused |= MaskOf(rank);

    public readonly bool HasGrantOf(int rank) => (Granted & (1u << rank)) != 0;

    /// <summary>The owners that will not grant the request.</summary>
    public readonly uint Failed(uint unreachable = 0) => (_refused | unreachable) & ~Granted;

    public readonly bool HasWon(JointQuorum quorum) => quorum.IsReachedBy(Granted);

    public readonly bool HasLost(JointQuorum quorum, uint unreachable = 0) => !quorum.CanBeReachedWithout(Failed(unreachable));

    private static uint MaskOf(int rank)
    {
        Invariant.Require((uint)rank < JointQuorum.RanksMax, "only an owner votes", rank);
        return 1u << rank;
    }
}
