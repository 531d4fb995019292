using System.Text;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Transcripts;

/// <summary>Renders the messages of ordered writes.</summary>
internal static class OrderText
{
    /// <returns>Null for any other message.</returns>
    public static string? Of(Message message) => message switch
    {
        GatewayOperationRequest { Operation: CommandOperation command } => string.Join(' ', command.Parts.Select(Encoding.UTF8.GetString)),
        GatewayOperationResponse done => OrderWorld.TextOf(done.Result),
        PrimaryRequest => "are you the primary?",
        PrimaryResponse found => $"{found.Answer}: {found.Primary} in term {found.Term}",
        PreVoteRequest { Reachable: null } => "would you vote?",
        PreVoteResponse { CanVote: true } poll => $"I would; I follow {poll.Primary?.Name ?? "no primary"}",
        OrderRequest request => $"run it in term {request.Term}",
        OrderVoteRequest { Kind: VoteKind.Prepare } vote => $"promise term {vote.Term}",
        OrderVoteRequest { Kind: VoteKind.Read } vote => $"read in term {vote.Term}",
        OrderVoteRequest vote => $"accept {ValueOf(vote.Object)}",
        AcceptsRequest batch => $"accept {string.Join(", ", batch.Accepts.Select(one => ValueOf(one.Object)))}",
        AcceptsResponse => "Granted",
        OrderVoteResponse vote => $"{vote.Outcome}{(vote.Object.IsEmpty ? "" : $"; I hold {ValueOf(vote.Object)}")}",
        StoreWriteRequest write when RegisterState.IsTermKey(write.Key) => "store the promise",
        StoreWriteRequest { Space: StoreSpace.Objects } write when ValueOf(write.Object) is { } value => $"store {value}",
        _ => null,
    };

    private static string? ValueOf(ReadOnlyMemory<byte> bytes) => SiblingSetCodec.TryDecode(bytes, out SiblingSet set) && set.Ballot > 0
        ? $"\"{Encoding.UTF8.GetString(set.Values[0].Content.Payload.Span)}\" at ballot {OrderBallot.TermOf(set.Ballot)}.{(uint)set.Ballot}"
        : null;
}
