using AkkaKv.Core.Coordination;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages between origins and the leaders of logs, and their bytes.</summary>
internal static class LeaderMessages
{
    // The flags of a request.
    private const int IsRepeated = 1;
    private const int NeedsEachDatacenter = 2;
    private const int IsWitness = 4;

    // The flags of a response.
    private const int HasError = 1;
    private const int HasLeader = 2;

    public static long BytesOf(LeaderRequests batch)
    {
        long bytes = 0;
        foreach (LeaderRequest request in batch.Requests)
            bytes += LeaderTasks.BytesOf(request.Task);
        return bytes;
    }

    public static long BytesOf(LeaderResponses batch)
    {
        long bytes = 0;
        foreach (ref readonly LeaderResponse response in batch.Responses.AsSpan())
            bytes += response.Reply.Length;
        return bytes;
    }

    public static void Pack(ref PackedWriter writer, LeaderRequests batch)
    {
        writer.Count(batch.Requests.Length);
        foreach (LeaderRequest request in batch.Requests)
        {
            RaftMessages.Pack(ref writer, request.Log);
            writer.Number(request.Term);
            RaftMessages.Pack(ref writer, request.Id);
            writer.Count((request.First is null ? 0 : IsRepeated) | (request.NeedsEachDatacenter ? NeedsEachDatacenter : 0)
                | (request.IsWitness ? IsWitness : 0));
            LeaderTasks.Pack(ref writer, request.Task);
            writer.Duration(request.TimeLeft);
            writer.Count(request.R);
            writer.Count(request.W);
            if (request.First is not { } first)
                continue;
            writer.Number(first.Term);
            writer.Number((ulong)first.Commit);
        }

        writer.Address(batch.ReplyTo);
    }

    public static LeaderRequests UnpackRequests(ref PackedReader reader)
    {
        LeaderRequest[] requests = reader.ArrayOf<LeaderRequest>();
        for (int at = 0; at < requests.Length; at++)
        {
            (LogName log, ulong term) = (RaftMessages.UnpackLog(ref reader), RaftMessages.UnpackTerm(ref reader));
            LogRequestId id = RaftMessages.UnpackRequestId(ref reader);
            int flags = reader.Count(0, IsRepeated | NeedsEachDatacenter | IsWitness, "a request has three flags");
            requests[at] = new(log, term, id, LeaderTasks.Unpack(ref reader))
            {
                TimeLeft = reader.Duration(),
                R = reader.Count(0, QuorumRules.ReplicasMax, "R is 0 to 15"),
                W = reader.Count(0, QuorumRules.ReplicasMax, "W is 0 to 15"),
                First = (flags & IsRepeated) == 0
                    ? null
                    : new FirstSending(RaftMessages.UnpackTerm(ref reader), RaftMessages.UnpackIndex(ref reader)),
                NeedsEachDatacenter = (flags & NeedsEachDatacenter) != 0,
                IsWitness = (flags & IsWitness) != 0,
            };
        }

        return new(requests, reader.Address());
    }

    public static void Pack(ref PackedWriter writer, LeaderResponses batch)
    {
        writer.Fixed(batch.Origin);
        writer.Count(batch.Responses.Length);
        foreach (ref readonly LeaderResponse response in batch.Responses.AsSpan())
        {
            writer.Count((response.Error is null ? 0 : HasError) | (response.Leader is null ? 0 : HasLeader));
            writer.Number(response.Number);
            writer.Count((int)response.Outcome);
            writer.Number(response.Term);
            writer.Block(response.Reply.Span);
            writer.Number((ulong)response.Commit);
            if (response.Error is { } error)
                writer.Block(GatewayMessages.ToProto(error).ToByteArray());
            if (response.Leader is { } leader)
                writer.Node(leader);
        }
    }

    public static LeaderResponses UnpackResponses(ref PackedReader reader)
    {
        (ulong origin, LeaderResponse[] responses) = (reader.Fixed(), reader.ArrayOf<LeaderResponse>());
        foreach (ref LeaderResponse response in responses.AsSpan())
        {
            (int flags, ulong number) = (reader.Count(0, HasError | HasLeader, "a response has two flags"), reader.Number());
            var outcome = (LeaderOutcome)reader.Count(0, (int)LeaderOutcome.CutOff, "the outcome of a request is known");
            Fields.Require(outcome != LeaderOutcome.Refused || (flags & HasError) != 0, "a refusal has an error", number);
            response = new(number, outcome, RaftMessages.UnpackTerm(ref reader))
            {
                Reply = reader.Bytes(),
                Commit = RaftMessages.UnpackIndex(ref reader),
                Error = (flags & HasError) == 0 ? null : GatewayMessages.FromProto(reader.Proto(V1.Error.Parser)),
                Leader = (flags & HasLeader) == 0 ? default(NodeId?) : reader.Node(),
            };
        }

        return new(origin, responses);
    }

    public static void Pack(ref PackedWriter writer, ClientWoken woken)
    {
        writer.Fixed(woken.Transaction);
        RaftMessages.Pack(ref writer, woken.Log);
        writer.Number(woken.Term);
        writer.Count(woken.Step);
    }

    public static ClientWoken UnpackClientWoken(ref PackedReader reader) => new(
        reader.Fixed(),
        RaftMessages.UnpackLog(ref reader),
        RaftMessages.UnpackTerm(ref reader),
        reader.Count(0, int.MaxValue, "a step is counted in 31 bits"));
}
