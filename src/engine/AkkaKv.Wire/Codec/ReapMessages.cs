using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using Google.Protobuf.Collections;

namespace AkkaKv.Wire.Codec;

/// <summary>The bounds of the reaper's requests, and its verdicts.</summary>
internal static class ReapMessages
{
    [Checks("Keys")]
    public static void Check(RepeatedField<V1.DeadKey> keys) =>
        Fields.Require(keys.Count <= DeadKeysRequest.KeysMax, "a check asks about at most 1024 keys", keys.Count);

    [Checks]
    public static void Check(V1.DeadKeysRequest request)
    {
        Fields.Require(request.GraceTicks >= 0, "a grace is not negative", request.GraceTicks);
        Fields.Require(request.Floor <= RegisterState.RoundMax, "a floor is a round", request.Floor);
    }

    [Converts]
    public static V1.ReapCheckResponse ToProto(ReapCheckResponse done) =>
        new() { Round = done.Round, Verdicts = { done.Verdicts.Select(static verdict => (uint)verdict) } };

    /// <summary>The member that answers is the one at the other end of the connection, whatever it may say of itself.</summary>
    [Converts]
    public static ReapCheckResponse FromProto(V1.ReapCheckResponse done, NodeId sender)
    {
        Fields.Require(done.Verdicts.Count <= DeadKeysRequest.KeysMax, "a check has at most 1024 answers", done.Verdicts.Count);
        return new ReapCheckResponse(done.Round, sender, [.. done.Verdicts.Select(VerdictOf)]);
    }

    // A verdict of a newer release is not an agreement.
    private static ReapVerdict VerdictOf(uint verdict) =>
        verdict <= (uint)ReapVerdict.Unsure ? (ReapVerdict)verdict : ReapVerdict.Unsure;
}
