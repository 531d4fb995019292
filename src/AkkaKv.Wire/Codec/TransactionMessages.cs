using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of transactions, between the protocol's records and the wire's.</summary>
internal static class TransactionMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<HoldNotice>
        {
            Case = V1.Envelope.BodyOneofCase.HoldNotice,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Transactions],
            Class = _ => MessageClass.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, notice, sender) => envelope.HoldNotice = new()
            {
                Holder = ToProto(notice.Holder, sender),
                Key = Fields.Opaque(notice.Key.Bytes),
                Event = (uint)notice.Event,
                Command = (uint)notice.Command,
            },
            FromProto = (envelope, sender) => FromProto(envelope.HoldNotice, sender),
        },
    ];

    public static V1.TransactionOperation ToProto(TransactionOperation step, NodeId sender) => new()
    {
        Verb = (uint)step.Verb,
        Id = ToProto(step.Id, sender),
        Commands = { step.Commands.Select(ToProto) },
        ReadsMajority = step.ReadsMajority,
        HasOtherKeys = step.HasOtherKeys,
        IsWoken = step.IsWoken,
        IsPinned = step.IsPinned,
        IsWide = step.IsWide,
        Version = step.Version,
        Record = step.Decision.Record,
        Sequence = step.Decision.Sequence,
        Keys = { step.Keys.Select(static key => Fields.Opaque(key.Bytes)) },
        WaitedTicks = step.Waited.Ticks,
    };

    public static TransactionOperation FromProto(V1.TransactionOperation step, StoreKey key, NodeId sender)
    {
        var verb = (TransactionVerb)Fields.IntOf(step.Verb, 0, (int)TransactionVerb.Fence, "a step of a transaction is known");
        Fields.Require(TransactionOperation.IsForRecords(verb) == key.IsDecision, "only a decision record takes decisions", key);
        Fields.Require(step.Keys.Count <= TransactionErrors.KeysMax, "a transaction has at most 10,000 keys", step.Keys.Count);
        return new(verb, FromProto(step.Id, sender))
        {
            Commands = [.. step.Commands.Select(FromProto)],
            ReadsMajority = step.ReadsMajority,
            HasOtherKeys = step.HasOtherKeys,
            IsWoken = step.IsWoken,
            IsPinned = step.IsPinned,
            IsWide = step.IsWide,
            Version = step.Version,
            Decision = new DecisionId(step.Record, step.Sequence),
            Keys = [.. step.Keys.Select(static bytes => Fields.KeyOf(bytes))],
            Waited = ElectionMessages.TimeOf(step.WaitedTicks),
        };
    }

    public static V1.CommandOperation ToProto(CommandOperation command) =>
        new() { IsResp3 = command.IsResp3, Parts = { command.Parts.Select(static part => Fields.Opaque(part)) } };

    public static CommandOperation FromProto(V1.CommandOperation command)
    {
        Fields.Require(command.Parts.Count > 0, "a command has a name; parts", command.Parts.Count);
        return new CommandOperation([.. command.Parts.Select(static part => part.ToByteArray())], command.IsResp3);
    }

    public static TransactionId IdOf(Address coordinator, ulong number, long beganTicks)
    {
        Fields.Require(coordinator.Role == ActorRole.Transactions, "a transaction has a coordinator", coordinator);
        return new(coordinator, number, beganTicks);
    }

    private static HoldNotice FromProto(V1.HoldNotice notice, NodeId sender)
    {
        StoreKey key = Fields.KeyOf(notice.Key);
        Fields.Require(StoreKey.CanBe(key.Bucket, key.Name.Span) && !key.IsDecision, "a held key is one of a client", key);
        return new(
            FromProto(notice.Holder, sender),
            key,
            (HoldEvent)Fields.IntOf(notice.Event, 0, (int)HoldEvent.Woken, "an event of a hold is known"),
            Fields.IntOf(notice.Command, 0, int.MaxValue, "commands are counted in 31 bits"));
    }

    private static V1.TransactionId ToProto(TransactionId id, NodeId sender) =>
        new() { Coordinator = Fields.ToProto(id.Coordinator, sender), Number = id.Number, BeganTicks = id.BeganTicks };

    private static TransactionId FromProto(V1.TransactionId? id, NodeId sender) =>
        IdOf(Fields.FromProto(id?.Coordinator, sender), id!.Number, id.BeganTicks);
}
