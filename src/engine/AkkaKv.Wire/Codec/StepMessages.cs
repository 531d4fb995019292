using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;

namespace AkkaKv.Wire.Codec;

/// <summary>The steps of transactions that travel together, between the protocol's records and their bytes.</summary>
internal static class StepMessages
{
    public static void Pack(ref PackedWriter writer, StepsRequest batch)
    {
        writer.Route(batch.Steps[0].Route);
        writer.Count(batch.Steps.Length);
        OrderedOperation? previous = null;
        foreach (OrderRequest request in batch.Steps)
        {
            // The keys of a commit mostly share their step.
            bool isRepeated = ReferenceEquals(previous, previous = request.Operation);
            writer.Flag(isRepeated);
            if (!isRepeated)
                Pack(ref writer, (TransactionOperation)request.Operation);
            writer.Block(request.Key.Span);
            OrderMessages.PackVotes(ref writer, request);
            writer.Number(request.Term);
            writer.Fixed((ulong)request.Deadline.Ticks);
            writer.Fixed(request.Ticket);
        }

        writer.Address(batch.ReplyTo);
    }

    public static StepsRequest UnpackStepsRequest(ref PackedReader reader)
    {
        (OrderRoute route, var requests) = (reader.Route(), new OrderRequest[reader.Length(1, AcceptMessages.ItemsMax)]);
        TransactionOperation? step = null;
        for (int at = 0; at < requests.Length; at++)
        {
            step = reader.Flag() ? step : UnpackStep(ref reader);
            Fields.Require(step is not null, "the first step repeats none", at);
            (StoreKey key, (int w, bool needsEach)) = (reader.Key(), OrderMessages.UnpackVotes(ref reader));
            Fields.Require(!key.IsStrong || StoreKey.CanBe(key.Bucket, key.Name.Span), "a register is one of a client", key);
            Fields.Require(step.IsOnRecord == key.IsDecision, "only a decision record takes decisions", key);
            requests[at] = new(route, key, step, w, reader.Number32(), new TimeSpan((long)reader.Fixed()), reader.Fixed())
            {
                NeedsEachDatacenter = needsEach,
            };
        }

        return new(requests, reader.Address());
    }

    private static void Pack(ref PackedWriter writer, TransactionOperation step)
    {
        writer.Count(step.Commands.Count);
        for (int at = 0; at < step.Commands.Count; at++)
            OrderMessages.PackCommand(ref writer, step.Commands[at]);
        writer.Count(step.Keys.Count);
        for (int at = 0; at < step.Keys.Count; at++)
            writer.Block(step.Keys[at].Span);
        writer.Count((int)step.Verb);
        writer.Address(step.Id.Coordinator);
        writer.Fixed(step.Id.Number);
        writer.Fixed((ulong)step.Id.BeganTicks);
        writer.Flag(step.ReadsMajority);
        writer.Flag(step.HasOtherKeys);
        writer.Flag(step.IsWoken);
        writer.Flag(step.IsPinned);
        writer.Flag(step.IsWide);
        writer.Number(step.Version);
        writer.Fixed(step.Decision.Record);
        writer.Number(step.Decision.Sequence);
        writer.Number((ulong)step.Waited.Ticks);
    }

    private static TransactionOperation UnpackStep(ref PackedReader reader)
    {
        CommandOperation[] commands = reader.ArrayOf<CommandOperation>();
        for (int at = 0; at < commands.Length; at++)
            commands[at] = OrderMessages.UnpackCommand(ref reader, reader.Length(min: 1));
        StoreKey[] keys = reader.ArrayOf<StoreKey>(TransactionLimits.ListedKeysMax);
        for (int at = 0; at < keys.Length; at++)
            keys[at] = reader.Key();
        var verb = (TransactionVerb)reader.Count(0, (int)TransactionVerb.Fence, "a step of a transaction is known");
        return new(verb, TransactionMessages.Checked(new(reader.Address(), reader.Fixed(), (long)reader.Fixed())))
        {
            Commands = commands,
            Keys = keys,
            ReadsMajority = reader.Flag(),
            HasOtherKeys = reader.Flag(),
            IsWoken = reader.Flag(),
            IsPinned = reader.Flag(),
            IsWide = reader.Flag(),
            Version = reader.Number(),
            Decision = new DecisionId(reader.Fixed(), reader.Number()),
            Waited = Fields.TimeOf((long)reader.Number()),
        };
    }

    public static void Pack(ref PackedWriter writer, StepsResponse response)
    {
        writer.Count(response.Results.Length);
        foreach (ref readonly StepDone done in response.Results.AsSpan())
        {
            writer.Fixed(done.Ticket);
            OrderMessages.PackOutcome(ref writer, done.Result);
        }

        writer.Fixed((ulong)response.Now.Ticks);
    }

    public static StepsResponse UnpackStepsResponse(ref PackedReader reader)
    {
        var results = new StepDone[reader.Length(1, AcceptMessages.ItemsMax)];
        foreach (ref StepDone done in results.AsSpan())
            done = new(reader.Fixed(), OrderMessages.UnpackOutcome(ref reader));
        return new(results, Fields.TimeOf((long)reader.Fixed()));
    }
}
